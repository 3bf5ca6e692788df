//! Access-Challenge with a real node that is killed. tests/flow has the rules of challenges.

use watchword_radius::packet::Code;

use crate::harness::{KEY, Nas, Node, Question, code_of};

#[test]
fn a_challenge_goes_on_after_a_crash() {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &[]);
    node.import(&format!("username,password,hotp_key\njo,correct horse,{}\n", KEY.0));
    let challenge = Nas::new(&node).ask(&Question::login("jo", "correct horse"));
    let node = node.kill().serve();
    let answer = Question::login("jo", &KEY.passcode(0)).answering(&challenge);
    assert_eq!(code_of(&mut Nas::new(&node), &answer), Code::AccessAccept);
}
