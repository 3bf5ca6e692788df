//! Questions that only the user can answer, as administrators enrol them. tests/flow tests how
//! users answer them.

use watchword_radius::packet::Code;

use crate::harness::{KEY, Nas, Node, PASSWORD, Question, code_of};

#[test]
fn as_many_questions_are_asked_as_the_settings_say() {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &["--second-factor", "hotp,questions"]);
    node.import(&format!("username,password,hotp_key\njo,{PASSWORD},{}\n", KEY.0));
    node.cli(&["settings", "set", "questions.asked", "1"]).done();
    let file = node.directory().write_file("jo.answers", "Your first pet? = Rex I.");
    let file = file.display().to_string();
    node.cli(&["method", "add", "jo", "questions", "--answers-file", &file]).done();
    let mut nas = Nas::new(&node);
    let asked = nas.ask(&Question::login("jo", PASSWORD));
    let only = nas.ask(&Question::login("jo", "?").answering(&asked));
    assert!(only.prompt().starts_with("Your first pet?"), "{}", only.prompt());
    let typed = Question::login("jo", "rex i").answering(&only);
    assert_eq!(code_of(&mut nas, &typed), Code::AccessAccept);
}
