//! Reply rules: the attributes that accepted users get, as FreeRADIUS's client reads them.
//! tests/flow has the filters.

use serde_json::json;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;

use crate::harness::{KEY, Nas, Node, Question, SECRET, radclient};

#[test]
fn rules_for_everybody_and_for_groups_come_with_the_accept() {
    let node = Node::start();
    let rules = [
        "Filter-Id=vpn",
        "staff: Class=staff",
        "staff: Cisco-AVPair=\"shell:priv-lvl=15\"",
        "admins: Class=admins",
        "staff: Tunnel-Type:1=VLAN",
        "staff: Tunnel-Password:1=swordfish",
        "Reply-Message=hello: all of you",
    ];
    let args: Vec<&str> = rules.iter().flat_map(|rule| ["--reply", rule]).collect();
    let more = ["--first-factor", "none", "--require-user-match", "no"];
    for group in ["staff", "admins"] {
        node.cli(&["group", "add", group]).done();
    }
    node.add_client("vpn", "127.0.0.1", &[&args[..], &more].concat());
    node.import(&format!("username,groups,hotp_key\nalice,staff;other,{}\n", KEY.0));
    let pairs = format!(
        "User-Name = \"alice\", User-Password = \"{}\", Message-Authenticator = 0x00",
        KEY.passcode(0)
    );
    let said = radclient(node.radius, "auth", SECRET, &pairs).done();
    let (_, said) = said.split_once("Received Access-Accept").expect("an accept");
    for attribute in [
        "Filter-Id = \"vpn\"",
        "Class = 0x7374616666",
        "Cisco-AVPair = \"shell:priv-lvl=15\"",
        "Tunnel-Type:1 = VLAN",
        "Tunnel-Password:1 = \"swordfish\"",
        "Reply-Message = \"hello: all of you\"",
    ] {
        assert!(said.contains(attribute), "{attribute} is missing: {said}");
    }
    assert!(!said.contains("61646d696e73"), "she is no admin: {said}");

    // An unknown user is in no group, and a refused user gets no attributes.
    let mut nas = Nas::new(&node);
    let accept = nas.ask(&Question::login("nobody", ""));
    assert_eq!(accept.code, Code::AccessAccept);
    assert_eq!(accept.first(AttributeType::FILTER_ID), Some(&b"vpn"[..]));
    assert_eq!(accept.first(AttributeType::CLASS), None);
    let reject = nas.ask(&Question::login("alice", &KEY.wrong_passcode(1)));
    assert_eq!((reject.code, reject.first(AttributeType::FILTER_ID)), (Code::AccessReject, None));

    let client = &node.cli(&["application", "list", "--format", "json"]).json()[0];
    let shown = json!([
        "Filter-Id = \"vpn\"",
        "staff: Class = 0x7374616666",
        "staff: Cisco-AVPair = \"shell:priv-lvl=15\"",
        "admins: Class = 0x61646d696e73",
        "staff: Tunnel-Type:1 = VLAN",
        "staff: Tunnel-Password:1 = (secret)",
        "Reply-Message = \"hello: all of you\"",
    ]);
    assert_eq!(client["reply"], shown);
    node.cli(&["application", "edit", "vpn", "--timeout", "5s"]).done();
    node.cli(&["application", "edit", "vpn", "--reply", "Class=0x01"]).done();
    let accept = nas.ask(&Question::login("alice", &KEY.passcode(1)));
    assert_eq!(accept.first(AttributeType::FILTER_ID), None, "all rules are replaced");
    assert_eq!(accept.first(AttributeType::CLASS), Some(&[1][..]));
    let cleared =
        node.cli(&["application", "edit", "vpn", "--reply", "", "--format", "json"]).json();
    assert_eq!(cleared["reply"], json!([]));
}
