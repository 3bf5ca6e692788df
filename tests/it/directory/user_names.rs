//! Which user a name means, in any spelling, if OpenLDAP has its own rules for names. tests/flow
//! has the rest.

use watchword_radius::packet::Code;

use crate::delivery::pending_login::add_corp;
use crate::harness::{Certificates, KEY, Nas, Node, PASSWORD, Question, SECRET, Slapd, code_of};

#[test]
fn a_name_with_other_blanks_needs_the_second_factor_too() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["jo doe", "mo"]);
    let node = Node::start();
    add_corp(&node, &certificates, &slapd, "(uid={user})");
    let strangers = ["--require-user-match", "no"];
    node.add_client("vpn", "127.0.0.1", &[&["--first-factor", "corp"][..], &strangers].concat());
    node.add_client("web", "127.0.0.2", &[&["--first-factor", "none"][..], &strangers].concat());
    node.import(&format!("username,hotp_key\njo doe,{}\n", KEY.0));
    let mut vpn = Nas::new(&node);
    let mut web = Nas::at("127.0.0.2", node.radius, SECRET);
    for name in ["jo doe", "jo  doe", "JO   DOE", " CORP\\jo   doe"] {
        assert_eq!(vpn.login(name, &Slapd::password("jo doe")), Code::AccessChallenge, "{name:?}");
        assert_eq!(web.login(name, "x"), Code::AccessReject, "{name:?}");
    }
    assert_eq!(vpn.login("mo", &Slapd::password("mo")), Code::AccessAccept, "a stranger");
    // A user whom only the node knows has no password at a client that asks the directory.
    node.add_client("wifi", "127.0.0.3", &["--first-factor", "corp"]);
    node.import(&format!("username,password\nal,{PASSWORD}\n"));
    let mut wifi = Nas::at("127.0.0.3", node.radius, SECRET);
    assert_eq!(wifi.login("al", PASSWORD), Code::AccessReject);
    assert_eq!(node.last_reason(), "user is not in the application's directories");
}

#[test]
fn who_is_found_by_another_name_is_the_user_whom_the_directory_means() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["jo", "mo"]);
    let node = Node::start();
    // The directory finds jo by any name.
    add_corp(
        &node,
        &certificates,
        &slapd,
        "(|(&(uid={user})(!(uid=jo)))(&(uid=jo)(!(sn={user}))))",
    );
    let policy = ["--first-factor", "corp", "--require-user-match", "no"];
    node.add_client("vpn", "127.0.0.1", &policy);
    node.import(&format!("username,hotp_key\njo,{}\n", KEY.0));
    let mut nas = Nas::new(&node);
    let asked = nas.ask(&Question::login("jo.public", &Slapd::password("jo")));
    assert_eq!(asked.code, Code::AccessChallenge, "{:?}", node.attempts());
    assert!(!asked.prompt().is_empty());
    let answer = Question::login("jo.public", &KEY.passcode(0)).answering(&asked);
    assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept, "{}", node.last_reason());
    let asked = nas.ask(&Question::login("jo.public", &Slapd::password("jo")));
    let another = Question::login("mo.public", &KEY.passcode(1)).answering(&asked);
    assert_eq!(code_of(&mut nas, &another), Code::AccessReject, "it was not presented so");
    // Passwords and passcodes count as jo's.
    let both = format!("{},{}", Slapd::password("jo"), KEY.passcode(2));
    assert_eq!(nas.login("jo.public", &both), Code::AccessAccept, "{}", node.last_reason());
    assert_eq!(nas.login("jo.public", "another password"), Code::AccessReject);
    assert_eq!(node.user("jo")["password_failures"], 1);
}

#[test]
fn a_user_with_a_namesake_does_not_pass_as_unknown_under_another_name() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["jo"]);
    let node = Node::start();
    // The directory finds jo by any name.
    add_corp(&node, &certificates, &slapd, "(&(uid=jo)(!(sn={user})))");
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "corp", "--require-user-match", "no"]);
    node.import(&format!(
        "username,hotp_key\njo@a.example,{}\njo@b.example,{}\n",
        KEY.0,
        KEY.of("b").0
    ));
    assert_eq!(Nas::new(&node).login("1001", &Slapd::password("jo")), Code::AccessReject);
    assert_eq!(node.last_reason(), "the directory accepted another user");
}
