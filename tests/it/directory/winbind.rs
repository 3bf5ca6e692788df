//! A Windows domain through winbind: the questions to its helper, the effects of the answers, and
//! helpers that fail.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use watchword_radius::attribute::AttributeType;
use watchword_radius::mschap::{Login, NtHash};
use watchword_radius::packet::Code;
use watchword_radius::relay;

use crate::harness::chap::{MS_CHAP_ERROR, MS_CHAP2_SUCCESS, question, response, said_here, value};
use crate::harness::{KEY, Nas, Node, NtlmAuth, Question};

/// RFC 2759 section 9.2, RFC 3079 section 3.5.3.
const SERVER: &str = "5b5d7c7d7b3f2f3e3c2c602132262628";
const PEER: &str = "21402324255e262a28295f2b3a337c7e";
const CHALLENGE: &str = "d02e4386bce91226";
const RESPONSE: &str = "82309ecd8d708b5ea08faa3981cd83544233114a3d85d6df";
const SESSION_KEY: &str = "41C00C584BD2D91C4017A2A12FA59F3F";
const SUCCESS: &[u8] = b"\x05S=407A5589115FD0D6209F510FE9C04566932CDA56";
const SEND_KEY: &str = "8b7cdc149b993a1ba118cb153f56dccb";

fn bytes<const N: usize>(text: &str) -> [u8; N] {
    let bytes = data_encoding::HEXLOWER.decode(text.as_bytes()).expect("hexadecimal");
    bytes.try_into().expect("as many")
}

fn no(error: &str) -> String {
    format!("Authenticated: No\nAuthentication-Error: {error}\n")
}

fn yes() -> String {
    format!("Authenticated: Yes\nUser-Session-Key: {SESSION_KEY}\n")
}

/// A node that asks a domain for the password of the user `user`, whose token has [`KEY`].
fn node(arguments: &[&str]) -> (Node, NtlmAuth) {
    let node = Node::start();
    let helper = NtlmAuth::new(node.directory());
    let add = ["directory", "add", "winbind", "corp", "--domain", "LAB", "--ntlm-auth"];
    node.cli(&[&add[..], &[&helper.program()], arguments].concat()).done();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "corp"]);
    node.import(&format!("username,hotp_key\nuser,{}\n", KEY.0));
    (node, helper)
}

/// Has the domain tell the device that the password has expired.
pub(crate) fn expire_password(node: &Node, helper: &NtlmAuth) {
    helper.says("user", "login", &no("NT_STATUS_PASSWORD_EXPIRED"));
    let answer = Nas::new(node).ask(&question("user", &response("user", "old password")));
    assert_eq!((answer.code, &*node.last_reason()), (Code::AccessReject, "password expired"));
}

fn bypass(node: &Node) {
    node.cli(&["user", "bypass", "user", "--reason", "test"]).done();
}

#[test]
fn a_response_is_checked_by_the_domain_and_its_key_makes_those_of_the_session() {
    let (node, helper) = node(&["--helpers", "1"]);
    helper.says("user", "login", &yes());
    helper.expects("user", RESPONSE);
    let login = Login::respond(5, bytes(SERVER), bytes(PEER), "User", &NtHash::of("clientPass"));
    let mut nas = Nas::new(&node);
    // The helper refuses another response first. The two dots after the refusal must not count as
    // the next answer.
    let wrong = nas.ask(&question("User", &response("User", "other")));
    assert_eq!((wrong.code, &*node.last_reason()), (Code::AccessReject, "wrong password"));
    let asked = nas.ask(&question("LAB\\User", &login));
    assert_eq!(asked.code, Code::AccessChallenge);
    let sent = nas.sealed(&Question::login("User", &KEY.passcode(0)).answering(&asked));
    nas.send(&sent.bytes);
    let accept = nas.receive(&sent);
    assert_eq!(accept.code, Code::AccessAccept);
    let said = said_here(&accept, &sent);
    assert_eq!(value(&said, MS_CHAP2_SUCCESS), Some(SUCCESS));
    assert_eq!(value(&said, 16), Some(&bytes::<16>(SEND_KEY)[..]));
    let asked = helper.asked();
    assert!(asked.contains(&format!("LANMAN-Challenge: {CHALLENGE}")), "{asked}");
    assert!(asked.contains("NT-Domain:: TEFC") && asked.contains("Username:: VXNlcg=="), "{asked}");
    let started = "started --helper-protocol=ntlm-server-1 --allow-mschapv2";
    assert_eq!(asked.matches(started).count(), 1, "one helper has answered all: {asked}");
}

#[test]
fn a_password_is_checked_without_being_shown_to_the_helper() {
    let (node, helper) = node(&[]);
    helper.says("user", "login", &yes());
    let mut nas = Nas::new(&node);
    let typed = format!("secret password,{}", KEY.passcode(0));
    assert_eq!(nas.login("user", &typed), Code::AccessAccept);
    assert_eq!(nas.login("user", &format!(",{}", KEY.passcode(1))), Code::AccessReject);
    let asked = helper.asked();
    assert_eq!(asked.matches("NT-Response").count(), 1, "nothing typed is no password: {asked}");
    assert!(!asked.contains("secret") && !asked.contains("c2VjcmV0"), "{asked}");
    node.cli_with(&["directory", "test", "corp", "user"], "secret password\n").done();
    helper.says("user", "login", &no("NT_STATUS_WRONG_PASSWORD"));
    let said = node.cli_with(&["directory", "test", "corp", "user"], "another\n").refused();
    assert!(said.contains("the password is incorrect"), "{said}");
}

#[test]
fn reasons_are_told_apart_and_an_expired_password_is_told_to_the_device() {
    let (node, helper) = node(&[]);
    let mut nas = Nas::new(&node);
    let cases = [
        ("NT_STATUS_WRONG_PASSWORD", "wrong password", "E=691 R=0"),
        ("NT_STATUS_ACCOUNT_DISABLED", "disabled in the directory", "E=647 R=0"),
        ("NT_STATUS_ACCOUNT_LOCKED_OUT", "locked in the directory", "E=691 R=0"),
        ("NT_STATUS_ACCOUNT_EXPIRED", "expired in the directory", "E=691 R=0"),
        ("NT_STATUS_INVALID_LOGON_HOURS", "not allowed by the directory now", "E=646 R=0"),
        ("The user account password has expired.", "password expired", "E=648 R=0"),
        ("NT_STATUS_PASSWORD_MUST_CHANGE", "password must be changed", "E=648 R=0"),
        ("NT_STATUS_NO_SUCH_USER", "nobody can check this kind of password", "E=691 R=0"),
    ];
    for (error, reason, told) in cases {
        helper.says("user", "login", &no(error));
        let sent = nas.sealed(&question("user", &response("user", "x")));
        nas.send(&sent.bytes);
        let reject = nas.receive(&sent);
        assert_eq!((reject.code, node.last_reason()), (Code::AccessReject, reason.to_owned()));
        let said = said_here(&reject, &sent);
        let text =
            String::from_utf8_lossy(&value(&said, MS_CHAP_ERROR).expect("told")[1..]).into_owned();
        assert!(text.starts_with(told) && text.contains(" V=3 "), "{error}: {text}");
    }
}

#[test]
fn an_expired_password_is_changed_and_the_new_one_logs_in() {
    let (node, helper) = node(&[]);
    expire_password(&node, &helper);
    bypass(&node);
    let login = response("user", "new password");
    let password: [u8; 516] = std::array::from_fn(|at| at as u8);
    let old_hash = [7; 16];
    let change = relay::attributes(&login.to_change(&password, &old_hash))
        .fold(Question::named("user"), |question, found| question.with(found.kind, found.value));
    let mut nas = Nas::new(&node);
    helper.says("user", "login", &yes());
    let refused = "Password-Change: No\nPassword-Change-Error: NT_STATUS_PASSWORD_RESTRICTION\n";
    helper.says("user", "change", refused);
    let sent = nas.sealed(&change);
    nas.send(&sent.bytes);
    let reject = nas.receive(&sent);
    assert_eq!(reject.code, Code::AccessReject);
    let said = said_here(&reject, &sent);
    assert!(value(&said, MS_CHAP_ERROR).expect("told")[1..].starts_with(b"E=709 R=0"));
    assert_eq!(helper.asked().matches("NT-Response").count(), 1, "nothing has changed");
    helper.says("user", "change", "Password-Change: Yes\n");
    let sent = nas.sealed(&change);
    nas.send(&sent.bytes);
    let accept = nas.receive(&sent);
    assert_eq!(accept.code, Code::AccessAccept);
    assert!(value(&said_here(&accept, &sent), MS_CHAP2_SUCCESS).is_some());
    let asked = helper.asked();
    let hexadecimal = |bytes: &[u8]| data_encoding::HEXLOWER.encode(bytes);
    let blob = format!("new-nt-password-blob: {}\n", hexadecimal(&password));
    assert!(asked.contains(&blob) && asked.contains(&hexadecimal(&old_hash)), "{asked}");
    assert!(asked.contains(&format!("NT-Response: {}", hexadecimal(&login.nt_response))));
}

#[test]
fn only_an_expired_password_is_changed_and_that_lets_nobody_in() {
    let (node, helper) = node(&[]);
    helper.says("user", "change", "Password-Change: Yes\n");
    let change = |new: &str| {
        let login = response("user", new);
        relay::attributes(&login.to_change(&[3; 516], &[7; 16]))
            .fold(Question::named("user"), |question, found| question.with(found.kind, found.value))
    };
    let changes = || helper.asked().matches("new-nt-password-blob").count();
    let mut nas = Nas::new(&node);
    assert_eq!((nas.ask(&change("unasked")).code, changes()), (Code::AccessReject, 0));
    expire_password(&node, &helper);
    helper.says("user", "login", &yes());
    assert_eq!((nas.ask(&change("one")).code, changes()), (Code::AccessChallenge, 1));
    node.cli(&["user", "block", "user", "--reason", "stolen"]).done();
    assert_eq!((nas.ask(&change("two")).code, changes()), (Code::AccessReject, 1));
}

#[test]
fn a_helper_that_fails_decides_nothing_and_another_takes_its_place() {
    let (node, helper) = node(&["--timeout", "500ms", "--helpers", "1"]);
    let test = |node: &Node| node.cli_with(&["directory", "test", "corp", "user"], "x\n");
    let cases = [
        ("hang\n", "helper process timed out"),
        ("end\n", "helper process exited"),
        ("Error: Parameter not found!\n", "unexpected response from"),
        ("No logon servers\n", "unexpected response from"),
        ("Authenticated: Yes\n", "no session key"),
        (&*no("NT_STATUS_NO_LOGON_SERVERS"), "could not verify the password"),
    ];
    for (answer, error) in cases {
        helper.says("user", "login", answer);
        let said = test(&node).refused();
        assert!(said.contains(error), "{answer}: {said}");
        helper.says("user", "login", &yes());
        test(&node).done();
    }
    // The login gets no answer, and the user has no failure in the record.
    helper.says("user", "login", &no("NT_STATUS_NO_LOGON_SERVERS"));
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&question("user", &response("user", "x")));
    nas.assert_dropped(&node, &sent.bytes, "undecided");
    assert_eq!(node.user("user")["password_failures"], 0);
}

#[test]
fn a_program_that_others_may_write_is_not_run() {
    let (node, helper) = node(&[]);
    let everybody = fs::Permissions::from_mode(0o777);
    fs::set_permissions(helper.program(), everybody).expect("is set");
    let said = node.cli_with(&["directory", "test", "corp", "user"], "x\n").refused();
    assert!(said.contains("not writable by others"), "{said}");
    assert_eq!(helper.asked(), "");
    let add = ["directory", "add", "winbind", "shell", "--domain", "LAB", "--ntlm-auth", "/bin/sh"];
    assert!(node.cli(&add).refused().contains("path to ntlm_auth"));
    let add = ["directory", "add", "winbind", "other"];
    assert!(node.cli(&add).refused().contains("NetBIOS domain name"));
    let edit = ["directory", "edit", "winbind", "corp", "--helpers", "8", "--format", "json"];
    let edited = node.cli(&edit).json();
    assert_eq!(
        (&edited["winbind"]["helpers"], &edited["winbind"]["domain"]),
        (&8.into(), &"LAB".into())
    );
    assert!(node.cli(&["directory", "list"]).done().contains("domain: LAB"));
}

#[test]
fn a_response_by_eap_or_chap_is_not_for_winbind() {
    let (node, helper) = node(&[]);
    let chap = Question::named("user").with(AttributeType::CHAP_PASSWORD, &[1; 17]);
    assert_eq!(Nas::new(&node).ask(&chap).code, Code::AccessReject);
    assert_eq!(node.last_reason(), "nobody can check this kind of password");
    assert_eq!(helper.asked(), "");
}
