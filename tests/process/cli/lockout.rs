//! Locked and blocked users, as administrators see them. tests/flow has the rules of lock-out,
//! block and bypass.

use watchword_radius::packet::Code;

use crate::harness::{KEY, Nas, node_for_passcodes};

#[test]
fn a_blocked_user_is_refused_until_unblocked_and_the_reason_is_shown() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    let block = ["user", "block", "alice", "--reason", "phone lost", "--seconds", "3600"];
    let said = node.cli(&block).done();
    assert!(said.starts_with("alice blocked until ") && said.contains("phone lost"), "{said}");
    let user = node.user("alice");
    assert_eq!(user["state"], "blocked");
    let detail = user["state_detail"].as_str().expect("text");
    assert!(detail.contains("by local uid ") && detail.ends_with(": phone lost"), "{detail}");
    assert_eq!(nas.login("alice", &KEY.passcode(0)), Code::AccessReject);
    assert_eq!(node.last_reason(), "user blocked");
    node.cli(&["user", "unblock", "alice", "--reason", "=found"]).done();
    assert_eq!(nas.login("alice", &KEY.passcode(0)), Code::AccessAccept);
    // Nothing is left to lift, so there is nothing to tell.
    node.cli(&["user", "unblock", "alice"]).done();
    node.cli(&["user", "block", "alice"]).misused();
    node.cli(&["user", "block", "alice", "--reason", ""]).refused();
    assert_eq!(node.user("alice")["state"], "enabled");
    let history = node.cli(&["user", "history", "alice", "--since", "1h", "--csv"]).done();
    let lines: Vec<_> = history.lines().collect();
    assert_eq!((lines.len(), lines[0]), (3, "time,username,event,until,by,detail"), "{history}");
    assert!(lines[1].contains(",alice,blocked,20") && lines[1].ends_with(",phone lost"));
    assert!(lines[2].contains(",alice,unblocked,,local uid ") && lines[2].ends_with(",'=found"));
    assert!(node.cli(&["user", "history", "nobody"]).refused().contains("nobody"));
    let said = node.cli(&["user", "bypass", "alice", "--reason", "token at home"]).done();
    assert!(said.starts_with("one-time bypass granted to alice, valid until "), "{said}");
    assert_eq!(nas.login("alice", &KEY.wrong_passcode(1)), Code::AccessAccept);
    assert_eq!(node.cli(&["user", "disable", "alice"]).done(), "alice disabled");
    assert_eq!(nas.login("alice", &KEY.passcode(1)), Code::AccessReject);
    assert_eq!(node.cli(&["user", "enable", "alice"]).done(), "alice enabled");
}

#[test]
fn a_block_says_when_it_ends_and_need_not_end() {
    let node = node_for_passcodes();
    let said = node.cli(&["user", "block", "alice", "--reason", "left", "--seconds", "60"]).done();
    assert!(said.starts_with("alice blocked until 2"), "{said}");
    let block = ["user", "block", "alice", "--reason", "left", "--until-unblocked"];
    for arguments in [&block[..5], &block] {
        let said = node.cli(arguments).done();
        assert!(said.starts_with("alice blocked until unblocked"), "{said}");
    }
    node.cli(&[&block[..], &["--seconds", "60"]].concat()).misused();
}
