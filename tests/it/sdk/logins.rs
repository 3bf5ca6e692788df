//! Logins that a program asks for, and events that it has confirmed.

use serde_json::json;

use super::{PASSWORD, Program, text};
use crate::delivery::app::{Phone, node, nodes};
use crate::harness::{Certificates, KEY, Node, SECRET};

#[test]
fn a_login_goes_on_at_any_node_and_happens_once() {
    let certificates = Certificates::new();
    let [first, second, third] = nodes(&certificates, &[]);
    first.import(&format!("username,password,hotp_key\nann,{PASSWORD},{}\n", KEY.0));
    let shop = Program::new(&first, &certificates, &["logins.decide", "logins.see"]);
    let login = json!({ "username": "ann", "password": PASSWORD });
    let (status, open) = shop.post(&first, "/authentications", &login);
    assert_eq!((status, text(&open, "status"), &open["typed"]), (201, "open", &json!(true)));
    let answers = format!("/authentications/{}/answers", text(&open, "id"));
    let (_, done) = shop.post(&second, &answers, &json!({ "answer": KEY.passcode(0) }));
    assert_eq!(text(&done, "status"), "accepted", "{done}");
    let (_, again) = shop.post(&third, &answers, &json!({ "answer": KEY.passcode(1) }));
    assert_eq!(text(&again, "reason"), "challenge answered already", "{again}");
    // The same request at two nodes is one login, and gets one answer.
    let both = json!({ "username": "ann", "password": PASSWORD, "passcode": KEY.passcode(2) });
    let once = ["--header", "Idempotency-Key: a login", "--json", &both.to_string()];
    let [(_, one), (_, other)] =
        [&first, &third].map(|node| shop.ask(node, "POST", "/authentications", &once));
    assert_eq!((text(&one, "status"), &one["attempt"]), ("accepted", &other["attempt"]));
    let (_, used) = shop.post(&second, "/authentications", &both);
    assert_eq!(text(&used, "reason"), "passcode used already", "{used}");
    assert_eq!(text(&used, "reason_code"), "passcode_reused", "{used}");
}

#[test]
fn who_approves_is_let_in_though_the_node_that_has_asked_is_gone() {
    let certificates = Certificates::new();
    let [first, second, third] = nodes(&certificates, &[]);
    let phone = Phone::new(&first, &certificates, "jo", "phone.json");
    let shop = Program::new(&first, &certificates, &["logins.decide"]);
    let login = json!({ "username": "jo", "password": PASSWORD });
    let (_, open) = shop.post(&first, "/authentications", &login);
    assert_eq!((text(&open, "asks"), &open["typed"]), ("app", &json!(false)), "{open}");
    let (id, number) = (text(&open, "id").to_owned(), open["number"].to_string());
    drop(first);
    phone.say(&second, &["approve", "--wait", "20s", "--number", &number]).done();
    let (_, done) = shop.get(&third, &format!("/authentications/{id}?wait=20"));
    assert_eq!(text(&done, "status"), "accepted", "{done}");
    assert!(done["reason"].is_null(), "the program may not know why: {done}");
    assert!(done["reason_code"].is_null(), "{done}");
    // The next login is declined, and one more is cancelled.
    let (_, open) = shop.post(&second, "/authentications", &login);
    phone.say(&third, &["decline", "--wait", "20s"]).done();
    let path = format!("/authentications/{}?wait=20", text(&open, "id"));
    assert_eq!(text(&shop.get(&third, &path).1, "status"), "refused");
    let (_, open) = shop.post(&second, "/authentications", &login);
    let path = format!("/authentications/{}", text(&open, "id"));
    assert_eq!(text(&shop.ask(&third, "DELETE", &path, &[]).1, "status"), "refused");
    assert!(phone.logins(&second, "0s").is_empty());
    assert_eq!(third.last_reason(), "cancelled by the application");
}

#[test]
fn what_outsiders_write_reaches_no_terminal_raw() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let shop = Program::new(&node, &certificates, &["logins.decide"]);
    let (remote, about) = ("a\x1b[2J\r\nb\u{202e}", "pay \u{202e}001 euros");
    let login = json!({ "username": "jo", "password": PASSWORD, "remote": remote, "text": about });
    let (_, open) = shop.post(&node, "/authentications", &login);
    assert_eq!(text(&open, "asks"), "app", "{open}");
    let waiting = phone.logins(&node, "20s").remove(0);
    assert_eq!([text(&waiting, "remote"), text(&waiting, "text")], ["a[2J  b", "pay 001 euros"]);
    node.cli(&["user", "block", "mo", "--reason", about]).done();
    for said in [
        phone.say(&node, &["logins"]).done(),
        phone.say(&node, &["approve", "--number", &open["number"].to_string()]).done(),
        node.cli(&["sign-ins"]).done(),
        node.cli(&["audit", "--csv"]).done(),
        node.cli(&["user", "show", "mo"]).done(),
        node.cli(&["user", "history", "--format", "json"]).done(),
    ] {
        assert!(!said.contains(['\x1b', '\r', '\u{202e}']), "{said:?}");
    }
    let history = node.cli(&["user", "history", "mo", "--format", "json"]).json();
    assert_eq!(history[0]["detail"], about, "JSON keeps the value");
}

#[test]
fn a_login_that_was_cancelled_takes_no_answer() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.import(&format!("username,password,hotp_key\nann,{PASSWORD},{}\n", KEY.0));
    let shop = Program::new(&node, &certificates, &["logins.decide"]);
    let login = json!({ "username": "ann", "password": PASSWORD });
    let begin = || text(&shop.post(&node, "/authentications", &login).1, "id").to_owned();
    let path = format!("/authentications/{}", begin());
    let answers = format!("{path}/answers");
    let cancelled = shop.ask(&node, "DELETE", &path, &[]);
    assert_eq!((cancelled.0, text(&cancelled.1, "status")), (200, "refused"));
    assert_eq!(node.last_reason(), "cancelled by the application");
    assert_eq!(shop.ask(&node, "DELETE", &path, &[]), cancelled, "the first answer may be lost");
    let answer = json!({ "answer": KEY.passcode(0) });
    assert_eq!(text(&shop.post(&node, &answers, &answer).1, "status"), "refused");
    // The passcode is still good, but not for another program, or for one that covers others only.
    let answers = format!("/authentications/{}/answers", begin());
    let other = Program::new(&node, &certificates, &["logins.decide", "users.see"]);
    let before = node.attempts();
    assert_eq!(other.post(&node, &answers, &answer).0, 404);
    node.cli(&["group", "add", "staff"]).done();
    let staff = node.cli(&["key", "add", "program logins.decide", "--group", "staff"]).done();
    let staff = Program { certificates: &certificates, key: staff };
    assert_eq!(staff.post(&node, &answers, &answer).0, 403);
    assert_eq!(node.attempts(), before, "nobody has tried to log in");
    assert_eq!(text(&shop.post(&node, &answers, &answer).1, "status"), "accepted");
}

#[test]
fn a_user_can_answer_what_a_directory_asks() {
    let far = Node::start();
    far.add_client("near", "127.0.0.1", &["--passcode-input", "challenge"]);
    far.import(&format!("username,password,hotp_key\njo,{PASSWORD},{}\n", KEY.0));
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let secret = node.directory().write_file("far.secret", SECRET).display().to_string();
    let server = far.radius.to_string();
    let add = ["directory", "add", "radius", "far", "--secret-file", &secret, "--server", &server];
    node.cli(&add).done();
    let shop = Program::new(&node, &certificates, &["logins.decide"]);
    let asks = ["--first-factor", "far", "--second-factor", "none"];
    node.cli(&[&["application", "edit", "program logins.decide"][..], &asks].concat()).done();
    let login = json!({ "username": "jo", "password": PASSWORD });
    let (_, open) = shop.post(&node, "/authentications", &login);
    assert_eq!((text(&open, "asks"), &open["typed"]), ("question", &json!(true)), "{open}");
    let answers = format!("/authentications/{}/answers", text(&open, "id"));
    let (_, done) = shop.post(&node, &answers, &json!({ "answer": KEY.passcode(0) }));
    assert_eq!(text(&done, "status"), "accepted", "{:?}", node.attempts());
}

#[test]
fn the_name_alone_is_enough_where_the_program_has_checked_the_password() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.import(&format!("username,hotp_key\nann,{}\n", KEY.0));
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let shop = Program::new(&node, &certificates, &["logins.decide"]);
    let policy = ["--first-factor", "none", "--number-matching", "yes"];
    node.cli(&[&["application", "edit", "program logins.decide"][..], &policy].concat()).done();
    let (_, open) = shop.post(&node, "/authentications", &json!({ "username": "ann" }));
    assert_eq!(text(&open, "asks"), "passcode", "{open}");
    let answers = format!("/authentications/{}/answers", text(&open, "id"));
    let (_, done) = shop.post(&node, &answers, &json!({ "answer": KEY.passcode(0) }));
    assert_eq!(text(&done, "status"), "accepted", "{done}");
    let wrong = json!({ "username": "ann", "password": PASSWORD });
    let (status, said) = shop.post(&node, "/authentications", &wrong);
    assert_eq!((status, text(&said, "pointer")), (400, "/password"), "it would count as a guess");
    // The program that has not heard the number asks for it again.
    let login = json!({ "username": "jo", "text": "Order 4711" }).to_string();
    let once = ["--header", "Idempotency-Key: a login", "--json", &login];
    let [(_, open), (_, again)] =
        [(); 2].map(|()| shop.ask(&node, "POST", "/authentications", &once));
    assert!(open["number"].is_u64() && open["number"] == again["number"], "{open} {again}");
    assert_eq!(open["id"], again["id"]);
    let shown = phone.logins(&node, "20s");
    assert_eq!((shown.len(), &shown[0]["text"]), (1, &json!("Order 4711")), "{shown:?}");
    phone.run(&["approve", "--number", &open["number"].to_string()]).done();
    let path = format!("/authentications/{}?wait=20", text(&open, "id"));
    assert_eq!(text(&shop.get(&node, &path).1, "status"), "accepted");
}

#[test]
fn an_event_is_confirmed_in_the_app_and_lets_nobody_in() {
    let certificates = Certificates::new();
    let [first, second, third] = nodes(&certificates, &[]);
    first.import(&format!("username,hotp_key\nann,{}\n", KEY.0));
    let phone = Phone::new(&first, &certificates, "jo", "phone.json");
    let shop = Program::new(&first, &certificates, &["logins.decide", "logins.see"]);
    let event = |user: &str| json!({ "username": user, "text": "Pay 1,200 EUR to Miller Ltd" });
    let (status, open) = shop.post(&first, "/confirmations", &event("jo"));
    assert_eq!((status, text(&open, "status")), (201, "open"), "{open}");
    let shown = phone.logins(&second, "20s");
    assert_eq!(text(&shown[0], "text"), "Pay 1,200 EUR to Miller Ltd", "{shown:?}");
    let id = text(&open, "id");
    let login = shop.get(&third, &format!("/authentications/{id}"));
    assert_eq!(login.0, 404, "it is no login: {login:?}");
    phone.say(&second, &["approve"]).done();
    let (_, done) = shop.get(&third, &format!("/confirmations/{id}?wait=20"));
    assert_eq!(text(&done, "status"), "confirmed", "{done}");
    assert_eq!(shop.get(&third, &format!("/authentications/{id}")).0, 404);
    // It is recorded with its text, and not among the logins.
    assert!(third.attempts().is_empty(), "{:?}", third.attempts());
    let (_, events) = shop.get(&third, "/attempts?events=true");
    assert_eq!(events["items"][0]["text"], event("jo")["text"], "{events}");
    // The user says no, and one without an app cannot be asked.
    let (_, open) = shop.post(&second, "/confirmations", &event("jo"));
    phone.say(&first, &["decline", "--wait", "20s"]).done();
    let path = format!("/confirmations/{}?wait=20", text(&open, "id"));
    assert_eq!(text(&shop.get(&second, &path).1, "status"), "refused");
    let (_, unasked) = shop.post(&second, "/confirmations", &event("ann"));
    assert_eq!(text(&unasked, "reason"), "user has no app", "{unasked}");
    // Events that wait keep nobody from logging in.
    for _ in 0..3 {
        shop.post(&second, "/confirmations", &event("jo"));
    }
    let login = json!({ "username": "jo", "password": PASSWORD });
    assert_eq!(text(&shop.post(&second, "/authentications", &login).1, "status"), "open");
}
