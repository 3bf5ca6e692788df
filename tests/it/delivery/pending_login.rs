//! Logins that wait for the user's answer, while the NAS repeats its request or an administrator
//! changes something.

use std::time::Instant;

use md5::{Digest, Md5};
use watchword_radius::attribute::AttributeType;
use watchword_radius::mschap::{Login, NtHash};
use watchword_radius::packet::Code;
use watchword_radius::relay;

use crate::delivery::app::Phone;
use crate::harness::{
    Answer, Certificates, FreeRadius, HotpKey, KEY, Nas, Node, NtlmAuth, PASSWORD, Question,
    READER, SECRET, Slapd, may_look_again,
};

const OTHER_KEY: HotpKey = HotpKey("MFRGGZDFMZTWQ2LKMFRGGZDFMZTWQ2LK");

/// Returns the answer of `name` to the MD5 question of a RADIUS server (RFC 3748 section 5.4). The
/// server accepts it only once.
fn eap_answer(name: &str, asked: &Answer) -> Question {
    let question = asked.first(AttributeType::EAP_MESSAGE).expect("EAP").to_vec();
    let mut hash = Md5::new();
    hash.update([question[1]]);
    hash.update(FreeRadius::password(name));
    hash.update(&question[6..22]);
    let answer = [&[2, question[1], 0, 22, 4, 16][..], &hash.finalize()].concat();
    here(Question::named(name)).with(AttributeType::EAP_MESSAGE, &answer).answering(asked)
}

/// Adds the address of the user's phone or laptop. It shows which requests are the same login.
fn here(question: Question) -> Question {
    question.with(AttributeType::CALLING_STATION_ID, b"aa-bb-cc-dd-ee-ff")
}

#[test]
fn what_a_directory_takes_once_is_not_shown_to_it_again() {
    let certificates = Certificates::new();
    let target = FreeRadius::start(&certificates, &["jo", "staff.jo"]);
    let nodes = Node::three_by(|directory| directory.with_https(&certificates));
    let [first, second, third] = &nodes;
    let secret = first.directory().write_file("far.secret", FreeRadius::SECRET);
    let (secret, server) = (secret.display().to_string(), target.address.to_string());
    let far = ["directory", "add", "radius", "far", "--secret-file", &secret, "--server", &server];
    first.cli(&far).done();
    let demands = ["--first-factor", "far", "--timeout", "60s", "--require-user-match", "no"];
    first.add_client("wifi", "127.0.0.1", &demands);
    first.import("username\njo\n");
    let phone = Phone::new(first, &certificates, "jo", "phone.json");
    for (name, sends_anew) in [("jo", false), ("jo", true), ("staff.jo", false), ("staff.jo", true)]
    {
        let mut nas = Nas::new(first);
        let identity = [&[2, 1, 0, 5 + name.len() as u8, 1], name.as_bytes()].concat();
        let begins = here(Question::named(name));
        let asked = nas.ask(&begins.with(AttributeType::EAP_MESSAGE, &identity));
        let answer = eap_answer(name, &asked);
        let sent = nas.sealed(&answer);
        nas.send(&sent.bytes);
        assert_eq!(phone.logins(third, "5s").len(), 1, "{:?}", third.attempts());
        // The NAS gets no answer for a while, and asks the next node, with the same packet or with
        // a new one.
        let mut elsewhere = Nas::new(second);
        let again = if sends_anew { elsewhere.sealed(&answer) } else { sent };
        elsewhere.send(&again.bytes);
        elsewhere.assert_silence("jo takes his time");
        assert_eq!(phone.logins(third, "0s").len(), 1, "he is asked once");
        phone.say(third, &["approve", "--wait", "0s"]).done();
        assert_eq!(elsewhere.receive(&again).code, Code::AccessAccept, "{:?}", third.attempts());
        let jo = third.user("jo");
        assert_eq!((&jo["password_failures"], &jo["passcode_failures"]), (&0.into(), &0.into()));
    }
}

#[test]
fn a_question_is_repeated_by_another_node_though_the_password_was_right_once() {
    let far = Node::start();
    far.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    far.import(&format!("username,hotp_key\njo,{}\n", KEY.0));
    let nodes = Node::three();
    let [first, second, third] = &nodes;
    let secret = first.directory().write_file("far.secret", SECRET).display().to_string();
    let server = far.radius.to_string();
    let add = ["directory", "add", "radius", "far", "--secret-file", &secret, "--server", &server];
    first.cli(&add).done();
    let demands = ["--first-factor", "far", "--passcode-input", "challenge"];
    first.add_client("vpn", "127.0.0.1", &demands);
    first.import(&format!("username,hotp_key\njo,{}\n", OTHER_KEY.0));
    let mut nas = Nas::new(first);
    let sent = nas.sealed(&Question::login("jo", &KEY.passcode(0)));
    nas.send(&sent.bytes);
    assert_eq!(nas.receive(&sent).code, Code::AccessChallenge);
    // The NAS did not get the challenge, and asks the next node.
    let mut elsewhere = Nas::new(second);
    elsewhere.send(&sent.bytes);
    let asked = elsewhere.receive(&sent);
    assert_eq!(asked.code, Code::AccessChallenge, "{:?}", third.attempts());
    let answer = Question::login("jo", &OTHER_KEY.passcode(0)).answering(&asked);
    assert_eq!(elsewhere.ask(&answer).code, Code::AccessAccept);
    assert_eq!(third.user("jo")["password_failures"], 0);
}

#[test]
fn a_password_that_the_login_changes_is_changed_once() {
    let certificates = Certificates::new();
    let nodes = Node::three_by(|directory| directory.with_https(&certificates));
    let [first, second, third] = &nodes;
    let helper = NtlmAuth::new(first.directory());
    let program = helper.program();
    let add = ["directory", "add", "winbind", "corp", "--domain", "LAB", "--ntlm-auth", &program];
    first.cli(&add).done();
    first.add_client("vpn", "127.0.0.1", &["--first-factor", "corp", "--timeout", "60s"]);
    first.import("username\nuser\n");
    let phone = Phone::new(first, &certificates, "user", "phone.json");
    let login = Login::respond(5, [1; 16], [2; 16], "user", &NtHash::of("new password"));
    let change = relay::attributes(&login.to_change(&[3; 516], &[7; 16]))
        .fold(Question::named("user"), |question, found| question.with(found.kind, found.value));
    crate::directory::winbind::expire_password(first, &helper);
    let key = "Authenticated: Yes\nUser-Session-Key: 41C00C584BD2D91C4017A2A12FA59F3F\n";
    helper.says("user", "login", key);
    helper.says("user", "change", "Password-Change: Yes\n");
    let mut nas = Nas::new(first);
    let sent = nas.sealed(&change);
    nas.send(&sent.bytes);
    assert_eq!(phone.logins(third, "30s").len(), 1);
    // The password was changed already, so the old one is now wrong.
    let refused = "Password-Change: No\nPassword-Change-Error: NT_STATUS_WRONG_PASSWORD\n";
    helper.says("user", "change", refused);
    let elsewhere = Nas::new(second);
    elsewhere.send(&sent.bytes);
    elsewhere.assert_silence("the user takes his time");
    phone.say(third, &["approve", "--wait", "0s"]).done();
    assert_eq!(elsewhere.receive(&sent).code, Code::AccessAccept, "{:?}", third.attempts());
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    assert_eq!(third.user("user")["password_failures"], 0);
}

#[test]
fn whoever_is_asked_is_let_in_though_the_client_is_edited() {
    let certificates = Certificates::new();
    let node = crate::delivery::app::node(&certificates, &[]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let new = node.directory().write_file("new.secret", "another secret, as long");
    let new = new.display().to_string();
    let keeps = ["--secret-file", &new, "--keep-old-secret", "7d"];
    for (edit, is_over) in [
        (&["--application", "the VPN"][..], false),
        (&["--second-factor", "app"], false),
        (&keeps, false),
        (&["--second-factor", "totp"], true),
    ] {
        let mut nas = Nas::new(&node);
        let sent = nas.sealed(&Question::login("jo", PASSWORD));
        nas.send(&sent.bytes);
        assert_eq!(phone.logins(&node, "30s").len(), 1);
        node.cli(&[&["application", "edit", "vpn"], edit].concat()).done();
        phone.say(&node, &["approve", "--wait", "0s"]);
        let expected = if is_over { Code::AccessReject } else { Code::AccessAccept };
        assert_eq!(nas.receive(&sent).code, expected, "{edit:?}: {}", node.last_reason());
    }
}

#[test]
fn a_wrong_password_is_tried_once_whatever_is_edited() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["alice"]);
    let node = Node::start();
    add_corp(&node, &certificates, &slapd, "(uid={user})");
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "corp"]);
    node.import("username\nalice\n");
    node.cli(&["settings", "set", "lockout.password_failures", "0"]).done();
    let binds = || {
        let bind = "BIND dn=\"uid=alice,ou=people,dc=example,dc=org\" method=128";
        slapd.log().matches(bind).count()
    };
    for round in 1..=8 {
        let mut nas = Nas::new(&node);
        let sent = nas.sealed(&Question::login("alice", &format!("wrong password {round}")));
        let application = format!("round {round}");
        let edit = node.spawn(&["application", "edit", "vpn", "--application", &application]);
        nas.send(&sent.bytes);
        assert_eq!(nas.receive(&sent).code, Code::AccessReject);
        drop(edit);
        // The server's log may arrive after its answer.
        let begun = Instant::now();
        while binds() < round && may_look_again(begun) {}
        assert_eq!(binds(), round);
    }
}

/// Adds a directory called corp, which finds people by `filter`.
pub(crate) fn add_corp(node: &Node, certificates: &Certificates, slapd: &Slapd, filter: &str) {
    let secret = node.directory().write_file("reader.secret", READER.1).display().to_string();
    let authority = certificates.authority();
    let find = ["--base", "dc=example,dc=org", "--filter", filter, "--account", READER.0];
    let trust = ["--account-password-file", &secret, "--ca-file", &authority];
    let add = ["directory", "add", "ldap", "corp", "--server", &slapd.ldap];
    node.cli(&[&add[..], &find, &trust].concat()).done();
}
