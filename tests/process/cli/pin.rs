//! PINs beside the second factor, as administrators set them. tests/flow has their rules.

use watchword_radius::packet::Code;

use crate::harness::{KEY, Nas, Node, PASSWORD};

#[test]
fn a_pin_is_set_drawn_and_removed_on_the_command_line() {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &[]);
    node.import(&format!("username,password,hotp_key\njo,{PASSWORD},{}\n", KEY.0));
    let mut nas = Nas::new(&node);
    let typed = |counter, pin: &str| format!("{PASSWORD},{}{pin}", KEY.passcode(counter));
    node.cli_with(&["user", "pin", "jo"], "4711\n").done();
    assert_eq!(nas.login("jo", &typed(0, "4712")), Code::AccessReject);
    assert_eq!(nas.login("jo", &typed(0, "4711")), Code::AccessAccept);
    let refused = node.cli_with(&["user", "pin", "jo"], "5550\n").refused();
    assert!(refused.contains("3 sequential or repeated digits"), "{refused}");
    let drawn = node.cli(&["user", "pin", "jo", "--generate"]).done();
    assert!(drawn.len() == 4 && drawn.bytes().all(|digit| digit.is_ascii_digit()), "{drawn}");
    assert_eq!(nas.login("jo", &typed(1, &drawn)), Code::AccessAccept);
    node.cli_with(&["user", "pin", "jo", "--temporary"], "2580\n").done();
    assert_eq!(nas.login("jo", &typed(2, "2580")), Code::AccessChallenge, "it must be changed");
    node.cli(&["user", "pin", "jo", "--remove"]).done();
    assert_eq!(nas.login("jo", &typed(3, "")), Code::AccessAccept);
    let codes = ["method", "add", "jo", "codes", "--count", "3", "--format", "json"];
    let code = node.cli(&codes).json()["codes"][0].as_str().expect("a code").to_owned();
    assert_eq!(nas.login("jo", &format!("{PASSWORD},{code}")), Code::AccessAccept);
    let devices = node.cli(&["method", "list", "jo"]).done();
    assert!(devices.contains("2 codes left"), "{devices}");
}
