//! Logins that users approve in an app. The phone of the command line is the app, and a NAS sends
//! the logins.

use std::path::PathBuf;
use std::process::Command;
use std::thread;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use data_encoding::{BASE64, HEXLOWER};
use serde_json::{Value, json};
use watchword_auth::{AppAnswer, answer_text};
use watchword_core::id::DeviceId;
use watchword_core::time::Timestamp;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;

use crate::cluster::backup::backup;
use crate::harness::chap::{MS_CHAP2_SUCCESS, question, response, said_here, value};
use crate::harness::{
    Certificates, Directory, KEY, Nas, Node, Outcome, Process, Question, SECRET, code_of,
    radclient, run, watchword, write_secret,
};

const PASSWORD: &str = "correct horse";

/// Starts three nodes that serve apps.
pub(crate) fn nodes(certificates: &Certificates, policy: &[&str]) -> [Node; 3] {
    let nodes = Node::three_by(|directory| directory.with_https(certificates));
    populate(&nodes[0], policy);
    nodes
}

/// Starts one such node.
pub(crate) fn node(certificates: &Certificates, policy: &[&str]) -> Node {
    let directory = Directory::new().with_https(certificates);
    directory.cli(&["init"]).done();
    let node = directory.serve();
    populate(&node, policy);
    node
}

/// Adds a client that waits as long as users need, and the users jo and mo. Apps take their codes.
fn populate(node: &Node, policy: &[&str]) {
    node.cli(&["settings", "set", "invitation.needs_password", "0"]).done();
    node.add_client("vpn", "127.0.0.1", &[&["--timeout", "60s"], policy].concat());
    node.import(&format!("username,password,mschap\njo,{PASSWORD},yes\nmo,{PASSWORD},no\n"));
}

pub(crate) fn address(node: &Node) -> String {
    format!("https://{}", node.https.expect("it answers apps"))
}

/// An enrolled phone.
pub(crate) struct Phone {
    file: PathBuf,
}

impl Phone {
    /// Enrols a new phone of `user`, called `name`.
    pub(crate) fn new(node: &Node, certificates: &Certificates, user: &str, name: &str) -> Self {
        Self::activated(node, certificates, &invite(node, user), name)
    }

    /// The same, with this code.
    pub(crate) fn activated(
        node: &Node,
        certificates: &Certificates,
        code: &str,
        name: &str,
    ) -> Self {
        let phone = Self { file: certificates.path(name) };
        phone.activate(node, certificates, code).done();
        phone
    }

    fn activate(&self, node: &Node, certificates: &Certificates, code: &str) -> Outcome {
        let (server, authority) = (address(node), certificates.authority());
        self.run(&["activate", code, "--server", &server, "--ca-file", &authority])
    }

    pub(crate) fn run(&self, arguments: &[&str]) -> Outcome {
        run(watchword().arg("phone").args(arguments).arg("--file").arg(&self.file), "")
    }

    /// Runs a command of the phone that asks `node`.
    pub(crate) fn say(&self, node: &Node, arguments: &[&str]) -> Outcome {
        self.run(&[arguments, &["--server", &address(node)]].concat())
    }

    /// Returns the logins that wait for the phone's answer at `node`. Waits for one for at most
    /// `wait`.
    pub(crate) fn logins(&self, node: &Node, wait: &str) -> Vec<Value> {
        let logins = self.say(node, &["logins", "--wait", wait, "--format", "json"]).json();
        logins.as_array().expect("a list").clone()
    }
}

pub(crate) fn invite(node: &Node, user: &str) -> String {
    let made = node.cli(&["method", "invite", user, "--format", "json"]).json();
    made["code"].as_str().expect("a code").to_owned()
}

/// Sends another request of a waiting login, and waits until the earlier one is recorded as
/// superseded. A new log entry would prove nothing: a node also writes one for a new gateway.
fn until_superseded(node: &Node, send: impl FnOnce()) {
    let before = node.attempts().len();
    send();
    node.wait_for_status("the superseded request", |status| status["attempts"] == before + 1);
}

#[test]
fn a_login_is_approved_at_another_node_than_the_one_that_waits() {
    let certificates = Certificates::new();
    let [first, second, third] = nodes(&certificates, &[]);
    let phone = Phone::new(&third, &certificates, "jo", "phone.json");
    let mut nas = Nas::new(&first);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    let said = phone.say(&second, &["approve"]).done();
    assert_eq!(said, "approved: vpn from 127.0.0.1");
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    for node in [&first, &second, &third] {
        node.wait_for_status("the attempt", |status| status["attempts"] == 1);
        assert!(node.last_reason().starts_with("approved by "), "{}", node.last_reason());
        assert!(phone.logins(node, "0s").is_empty());
    }
    // A copy of the packet at another node gets the same verdict, and the user is not asked again.
    let elsewhere = Nas::new(&second);
    elsewhere.send(&sent.bytes);
    assert_eq!(elsewhere.receive(&sent).code, Code::AccessAccept);
    // For a new login of the same user, the user is asked again.
    let again = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&again.bytes);
    phone.say(&second, &["decline"]).done();
    assert_eq!(nas.receive(&again).code, Code::AccessReject);
    assert_eq!(first.last_reason(), "declined by the user");
}

#[test]
fn an_app_goes_on_in_a_cluster_that_was_restored() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let file = backup(&node);
    let _old = node.kill();
    let new = Directory::new().with_https(&certificates);
    crate::harness::run(&mut crate::cluster::backup::restore(&new, &file), "").done();
    let new = new.serve();
    let mut nas = Nas::new(&new);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    phone.say(&new, &["approve"]).done();
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
}

#[test]
fn a_code_is_not_used_up_by_a_phone_that_cannot_keep_its_key() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let code = invite(&node, "jo");
    let nowhere = Phone { file: certificates.path("nowhere").join("phone.json") };
    nowhere.activate(&node, &certificates, &code).refused();
    let phone = Phone { file: certificates.path("phone.json") };
    phone.activate(&node, &certificates, "ABCD-EFGH-IJKL-MNOP").refused();
    assert!(phone.say(&node, &["logins"]).refused().contains("no enrolled phone found in"));
    phone.activate(&node, &certificates, &code).done();
    assert!(phone.activate(&node, &certificates, &code).refused().contains("already exists"));
    assert!(phone.logins(&node, "0s").is_empty());
}

#[test]
fn a_login_outlives_the_node_that_has_taken_it() {
    let certificates = Certificates::new();
    let nodes = nodes(&certificates, &[]);
    let phone = Phone::new(&nodes[0], &certificates, "jo", "phone.json");
    let (leader, [second, third]) = crate::cluster::faults::by_role(nodes);
    let mut nas = Nas::new(&leader);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    let asked = phone.logins(&second, "30s");
    leader.kill();
    phone.say(&second, &["approve"]).done();
    let elsewhere = Nas::new(&third);
    assert_eq!(elsewhere.ask_again(&sent).code, Code::AccessAccept);
    assert_eq!((asked.len(), phone.logins(&third, "0s").len()), (1, 0), "one question in all");
    assert_eq!(third.attempts().len(), 1);
}

#[test]
fn whoever_waits_for_an_answer_takes_nobodys_place() {
    let certificates = Certificates::new();
    let directory = Directory::new().with_https(&certificates);
    directory.cli(&["init"]).done();
    let config = std::fs::read_to_string(directory.config()).expect("the file is there");
    let narrow = config.replace("[radius]\n", "[radius]\nin_flight_max = 1\n");
    directory.write_file("watchword.toml", &narrow);
    let node = directory.serve();
    populate(&node, &[]);
    node.import(&format!("username,password,hotp_key\nalice,{PASSWORD},{}\n", KEY.0));
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    phone.logins(&node, "30s");
    let typed = format!("{PASSWORD},{}", KEY.passcode(0));
    assert_eq!(Nas::new(&node).login("alice", &typed), Code::AccessAccept);
    phone.run(&["approve"]).done();
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
}

#[test]
fn an_app_that_has_heard_no_answer_is_enrolled_once_all_the_same() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let code = invite(&node, "jo");
    let url = format!("{}/MultiFactorAuthMobile/v1/activate", address(&node));
    let activate = |key: &EcdsaKeyPair| {
        let public_key = BASE64.encode(key.public_key().as_ref());
        let body = json!({"code": code, "public_key": public_key, "label": "phone"}).to_string();
        let mut command = Command::new("curl");
        command.args(["--silent", "--cacert", &certificates.authority(), "--json", &body, &url]);
        run(&mut command, "").json()
    };
    let key = || EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).expect("a key");
    let (own, other) = (key(), key());
    let first = activate(&own);
    assert_eq!((&first["username"], activate(&own)), (&"jo".into(), first.clone()));
    assert_eq!(activate(&other)["error"], "not_found");
    assert_eq!(node.user("jo")["devices"].as_array().expect("a list").len(), 1);
}

#[test]
fn wrong_activation_codes_keep_nobody_else_from_activating() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).expect("a key");
    let public_key = BASE64.encode(key.public_key().as_ref());
    let body = json!({"code": "ABCD-EFGH-IJKL-MNOP", "public_key": public_key}).to_string();
    let guesses = format!("{}/MultiFactorAuthMobile/v1/activate#[1-100000]", address(&node));
    let mut command = Command::new("curl");
    command.args(["--silent", "--parallel", "--cacert", &certificates.authority()]);
    command.args(["--write-out", "\n", "--json", &body, &guesses]);
    let guessing = Process::spawn("a stranger", &mut command);
    let [wrong, hurry] = ["not_found", "too many attempts"];
    for said in [wrong, hurry] {
        guessing.wait_for_output(said, |line| line.contains(said).then_some(()));
    }
    // Others can still enrol their apps: those who have a code, and those who mistype it first.
    for phone in ["one.json", "two.json", "three.json"] {
        let phone = Phone { file: certificates.path(phone) };
        let mistyped = phone.activate(&node, &certificates, "QRST-EFGH-IJKL-MNOP").refused();
        assert!(mistyped.contains("the activation code is invalid"), "{mistyped}");
        phone.activate(&node, &certificates, &invite(&node, "jo")).done();
    }
}

#[test]
fn a_nas_that_has_given_up_and_asks_anew_does_not_ask_the_user_again() {
    let certificates = Certificates::new();
    let [first, second, third] = nodes(&certificates, &[]);
    let phone = Phone::new(&first, &certificates, "jo", "phone.json");
    let mut nas = Nas::new(&first);
    let login =
        Question::login("jo", PASSWORD).with(AttributeType::CALLING_STATION_ID, b"192.0.2.7");
    let given_up = nas.sealed(&login);
    nas.send(&given_up.bytes);
    let asked = phone.logins(&third, "30s");
    let mut elsewhere = Nas::new(&second);
    let anew = elsewhere.sealed(&login);
    until_superseded(&third, || elsewhere.send(&anew.bytes));
    assert_eq!(phone.logins(&third, "0s"), asked, "one question in all");
    phone.say(&third, &["approve"]).done();
    assert_eq!(elsewhere.receive(&anew).code, Code::AccessAccept);
    // One approval accepts one request. The request before gets no answer.
    nas.assert_silence("a request that was given up");
    let attempts: Vec<_> = third.attempts().into_iter().map(|(_, accepted, _)| accepted).collect();
    assert_eq!(attempts, [false, true]);
}

#[test]
fn of_two_answers_the_first_in_the_log_counts_on_every_node() {
    let certificates = Certificates::new();
    let nodes = nodes(&certificates, &[]);
    let [first, second, third] = &nodes;
    let phones = ["one.json", "two.json"].map(|name| Phone::new(first, &certificates, "jo", name));
    let mut nas = Nas::new(first);
    for round in 1..=4 {
        let sent = nas.sealed(&Question::login("jo", PASSWORD));
        nas.send(&sent.bytes);
        phones[0].logins(second, "30s");
        let (approved, declined) = thread::scope(|scope| {
            // The slower phone finds no login any more.
            let approving = scope.spawn(|| phones[0].say(second, &["approve", "--wait", "0s"]));
            let declined = phones[1].say(third, &["decline", "--wait", "0s"]);
            (approving.join().expect("it ends"), declined)
        });
        let counted = [&approved, &declined].map(|said| said.status == Some(0));
        assert!(counted[0] != counted[1], "{approved}\n{declined}");
        let expected = if counted[0] { Code::AccessAccept } else { Code::AccessReject };
        assert_eq!(nas.receive(&sent).code, expected, "{approved}\n{declined}");
        for node in &nodes {
            node.wait_for_status("the attempt", |status| status["attempts"] == round);
            assert_eq!(node.attempts().pop().expect("one").1, counted[0]);
        }
    }
}

#[test]
fn where_the_login_shows_a_number_the_user_must_repeat_it() {
    let certificates = Certificates::new();
    let node = node(&certificates, &["--number-matching", "yes"]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let mut nas = Nas::new(&node);
    // Here the user answers first, and then the login continues.
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    let shown = challenge.number();
    let approve = |number: u8| phone.run(&["approve", "--number", &number.to_string()]);
    assert!(phone.run(&["approve"]).refused().contains("--number"));
    approve(shown).done();
    let empty = Question::login("jo", "").answering(&challenge);
    assert_eq!(code_of(&mut nas, &empty), Code::AccessAccept);
    assert_eq!(code_of(&mut nas, &empty), Code::AccessReject, "an approval lets in once");
    // Here the login waits for the user, also when the client asks again.
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    let sent = nas.sealed(&Question::login("jo", "").answering(&challenge));
    until_superseded(&node, || nas.send(&sent.bytes));
    let again = nas.sealed(&Question::login("jo", "").answering(&challenge));
    until_superseded(&node, || nas.send(&again.bytes));
    approve(challenge.number()).done();
    assert_eq!(nas.receive(&again).code, Code::AccessAccept);
    // radclient leaves out an empty password.
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    approve(challenge.number()).done();
    let state = HEXLOWER.encode(challenge.first(AttributeType::STATE).expect("a State"));
    let pairs = format!("User-Name = jo, State = 0x{state}, Message-Authenticator = 0x00");
    let said = radclient(node.radius, "auth", SECRET, &pairs);
    assert!(said.stdout.contains("Received Access-Accept"), "{said}");
    // An attacker who guesses the number has only one try.
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    let shown = challenge.number();
    let wrong = approve(if shown == 99 { 10 } else { shown + 1 });
    assert!(wrong.refused().contains("the number does not match"));
    assert_eq!(node.last_reason(), "wrong number in the app");
    assert_eq!(node.user("jo")["passcode_failures"], 1);
    assert!(phone.logins(&node, "0s").is_empty());
    // A user needs no number to decline.
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    phone.run(&["decline", "--fraud"]).done();
    assert_eq!(node.last_reason(), "reported as fraud");
    let empty = Question::login("jo", "").answering(&challenge);
    assert_eq!(code_of(&mut nas, &empty), Code::AccessReject);
}

#[test]
fn a_code_enrols_one_app_of_its_user() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let phone = |name: &str| Phone { file: certificates.path(name) };
    let refused = |code: &str| {
        let said = phone("none.json").activate(&node, &certificates, code).refused();
        assert!(said.contains("the activation code is invalid, already used or expired"));
    };
    let (old, code) = (invite(&node, "jo"), invite(&node, "jo"));
    refused(&old);
    refused("ABCD-EFGH-IJKL-MNOP");
    refused("");
    // The spelling of the code does not matter.
    let typed = code.to_lowercase().replace('-', " ");
    let said = phone("jo.json").activate(&node, &certificates, &typed).done();
    assert!(said.starts_with("enrolled for jo at Watchword"), "{said}");
    refused(&code);
    // The command does not overwrite a key that exists already.
    let again = phone("jo.json").activate(&node, &certificates, &invite(&node, "jo")).refused();
    assert!(again.contains("already exists"), "{again}");
    node.cli(&["method", "invite", "nobody"]).refused();
    node.cli(&["method", "invite", "jo", "--for", "31days"]).refused();
    let devices = node.user("jo")["devices"].clone();
    assert_eq!((&devices[0]["kind"], &devices[1]), (&"app".into(), &Value::Null));
}

#[test]
fn nobody_answers_for_another_user_or_with_a_key_that_was_revoked() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let jo = Phone::new(&node, &certificates, "jo", "jo.json");
    let mo = Phone::new(&node, &certificates, "mo", "mo.json");
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    let login = jo.logins(&node, "30s")[0]["login"].as_str().expect("an id").to_owned();
    assert!(mo.logins(&node, "0s").is_empty());
    // An attacker uses mo's key, but the id of jo's phone.
    let read = |phone: &Phone| -> Value {
        let text = std::fs::read(&phone.file).expect("its file");
        serde_json::from_slice(&text).expect("JSON")
    };
    let mut forged = read(&jo);
    forged["key"] = read(&mo)["key"].clone();
    let forger = Phone { file: certificates.path("forged.json") };
    write_secret(&forger.file, &forged.to_string());
    assert!(forger.run(&["approve", &login]).refused().contains("the app is not registered"));
    // Mo's own phone signs an answer to jo's login.
    let waiting = jo.logins(&node, "0s")[0].clone();
    let question =
        (login.parse().expect("an id"), Timestamp(waiting["expires"].as_u64().expect("a time")));
    let own = read(&mo);
    let pkcs8 = BASE64.decode(own["key"].as_str().expect("a key").as_bytes()).expect("base64");
    let key = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &pkcs8).expect("a key");
    let device: DeviceId = serde_json::from_value(own["device"].clone()).expect("an id");
    for word in [AppAnswer::Approve, AppAnswer::Decline, AppAnswer::Fraud] {
        let text = answer_text(device, question, word, None, "");
        let signature = key.sign(&SystemRandom::new(), text.as_bytes()).expect("a signature");
        let (device, signature) = (device.to_string(), BASE64.encode(signature.as_ref()));
        let body =
            json!({"device": device, "login": login, "answer": word, "signature": signature});
        let url = format!("{}/MultiFactorAuthMobile/v1/answer", address(&node));
        let mut command = Command::new("curl");
        command.args(["--silent", "--cacert", &certificates.authority(), "--json"]);
        assert_eq!(run(command.args([&body.to_string(), &url]), "").json()["error"], "not_found");
    }
    let device = node.user("jo")["devices"][0]["id"].as_str().expect("an id").to_owned();
    node.cli(&["method", "revoke", &device]).done();
    assert!(jo.run(&["approve", &login]).refused().contains("the app is not registered"));
    nas.assert_silence("a login that nobody has approved");
}

#[test]
fn a_wrong_password_asks_nobody() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("jo", "wrong"), Code::AccessReject);
    assert_eq!(node.last_reason(), "wrong password");
    assert!(phone.logins(&node, "0s").is_empty());
}

#[test]
fn a_gateway_that_has_checked_the_password_sends_the_name_alone() {
    let certificates = Certificates::new();
    let node = node(&certificates, &["--first-factor", "none"]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::named("jo"));
    nas.send(&sent.bytes);
    phone.run(&["approve"]).done();
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    node.cli(&["application", "edit", "vpn", "--first-factor", "local"]).done();
    assert_eq!(nas.ask(&Question::named("jo")).code, Code::AccessReject);
    assert_eq!(node.last_reason(), "nobody can check this kind of password");
}

#[test]
fn a_tokens_passcode_is_taken_of_who_has_an_app() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let _phone = Phone::new(&node, &certificates, "jo", "phone.json");
    node.cli(&["method", "add", "jo", "hotp", "--key", KEY.0]).done();
    let typed = format!("{PASSWORD},{}", KEY.passcode(0));
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("jo", &typed), Code::AccessAccept);
    node.cli(&["application", "edit", "vpn", "--number-matching", "yes"]).done();
    let shown = nas.ask(&Question::login("jo", PASSWORD));
    let answer = Question::login("jo", &KEY.passcode(1)).answering(&shown);
    assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept, "in place of the number");
}

#[test]
fn a_login_by_mschapv2_is_approved_in_the_app() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&question("jo", &response("jo", PASSWORD)));
    nas.send(&sent.bytes);
    phone.run(&["approve"]).done();
    let answer = nas.receive(&sent);
    assert_eq!(answer.code, Code::AccessAccept);
    assert!(value(&said_here(&answer, &sent), MS_CHAP2_SUCCESS).is_some(), "{answer:?}");
    // The server's proof for the device must survive until the login continues.
    node.cli(&["application", "edit", "vpn", "--number-matching", "yes"]).done();
    let challenge = nas.ask(&question("jo", &response("jo", PASSWORD)));
    phone.run(&["approve", "--number", &challenge.number().to_string()]).done();
    let sent = nas.sealed(&Question::login("jo", "").answering(&challenge));
    nas.send(&sent.bytes);
    let answer = nas.receive(&sent);
    assert_eq!(answer.code, Code::AccessAccept);
    assert!(value(&said_here(&answer, &sent), MS_CHAP2_SUCCESS).is_some(), "{answer:?}");
}

#[test]
fn radclient_waits_for_the_user() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let pairs =
        format!("User-Name = jo, User-Password = '{PASSWORD}', Calling-Station-Id = 192.0.2.7");
    let said = thread::scope(|scope| {
        let asking = scope.spawn(|| radclient(node.radius, "auth", SECRET, &pairs));
        let said = phone.run(&["approve"]).done();
        assert_eq!(said, "approved: vpn from 192.0.2.7");
        asking.join().expect("it ends").done()
    });
    assert!(said.contains("Received Access-Accept"), "{said}");
}
