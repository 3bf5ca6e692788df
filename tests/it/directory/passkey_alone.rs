//! A passkey alone makes no bind, so the node reads in the directory whether the account may be used.

use serde_json::{Value, json};
use watchword_api::SDK_PATH;

use crate::harness::passkey::{PAGE, TOUCHED, VERIFIED, created, sign};
use crate::harness::{Certificates, Directory, Node, PEOPLE, READER, Slapd, fetch};

/// A node whose portal asks a directory, and lets a passkey sign in alone.
struct Portal {
    node: Node,
    authority: String,
}

impl Portal {
    fn start(certificates: &Certificates, slapd: &Slapd) -> Self {
        let files = Directory::new().with_https(certificates);
        files.cli(&["init"]).done();
        let (node, authority) = (files.serve(), certificates.authority());
        let secret = node.directory().write_file("reader", READER.1).display().to_string();
        let add = ["directory", "add", "ldap", "corp", "--server", &slapd.ldaps];
        let search = ["--base", PEOPLE, "--filter", "(uid={user})", "--ca-file", &authority];
        let account = ["--account", READER.0, "--account-password-file", &secret];
        node.cli(&[&add[..], &search, &account].concat()).done();
        let policy = ["--first-factor", "corp", "--passwordless", "yes"];
        node.cli(&[&["application", "edit", "portal"][..], &policy].concat()).done();
        node.cli(&["application", "edit", "portal", "--exempt", "unenrolled:9999-12-31"]).done();
        node.cli(&["settings", "set", "app.url", PAGE]).done();
        node.cli(&["user", "add", "alice"]).done();
        Self { node, authority }
    }

    /// Calls an operation, with a session if `secret` is not empty.
    fn call(&self, secret: &str, path: &str, body: Option<Value>) -> Value {
        let url = format!("https://{}{SDK_PATH}{path}", self.node.https.expect("it has the port"));
        let (bearer, body) =
            (format!("Authorization: Bearer {secret}"), body.map(|it| it.to_string()));
        let mut arguments = vec!["--cacert", self.authority.as_str()];
        if !secret.is_empty() {
            arguments.extend(["--header", bearer.as_str()]);
        }
        if let Some(body) = &body {
            arguments.extend(["--json", body.as_str()]);
        }
        let answer = fetch(&url, &arguments);
        serde_json::from_str(&answer.body).unwrap_or_else(|_| panic!("{answer:?}"))
    }

    /// Alice adds a key, whose counter is 6 then. Returns her handle.
    fn enrol(&self) -> Value {
        let first =
            json!({ "username": "alice", "password": Slapd::password("alice"), "portal": true });
        let secret = text(&self.call("", "/sessions", Some(first))["secret"]);
        let options = self.call(&secret, "/account/passkey", None);
        let new = json!({ "kind": "passkey", "passkey": created(&text(&options["challenge"])) });
        let begun = self.call(&secret, "/account/enrolments", Some(new));
        let signed = sign(&text(&begun["login"]["passkey"]["challenge"]), PAGE, TOUCHED, 6);
        let answer = json!({ "login": begun["login"]["id"], "passkey": signed });
        let path = format!("/account/enrolments/{}/answers", text(&begun["id"]));
        assert_eq!(self.call(&secret, &path, Some(answer))["next"], "done");
        options["user"].clone()
    }

    fn sign_in(&self, user_handle: &Value, counter: u32) -> Value {
        let offer = self.call("", "/sessions/passkey?portal=true", None);
        let answer = sign(&text(&offer["passkey"]["challenge"]), PAGE, VERIFIED, counter);
        let passkey = json!({ "question": offer["question"], "answer": answer });
        let body = json!({ "portal": true, "user_handle": user_handle, "passkey": passkey });
        self.call("", "/sessions/passkey", Some(body))
    }
}

#[track_caller]
fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("no text but {value}")).to_owned()
}

#[test]
fn a_passkey_alone_admits_nobody_whom_the_directory_has_disabled_or_lost() {
    let certificates = Certificates::new();
    let mut slapd = Slapd::start(&certificates, &["alice"]);
    let portal = Portal::start(&certificates, &slapd);
    let (alice, dn) = (portal.enrol(), format!("uid=alice,{PEOPLE}"));
    assert_eq!(portal.sign_in(&alice, 7)["result"], "accepted");

    slapd.admin.modify(&dn, "add", "pwdAccountLockedTime", "000001010000Z");
    assert_eq!(portal.sign_in(&alice, 8)["result"], "refused");
    assert_eq!(portal.node.last_reason(), "disabled in the directory");
    slapd.admin.modify(&dn, "delete", "pwdAccountLockedTime", "000001010000Z");
    assert_eq!(portal.sign_in(&alice, 9)["result"], "accepted");

    slapd.admin.delete(&dn);
    assert_eq!(portal.sign_in(&alice, 10)["result"], "password");
    slapd.kill();
    assert_eq!(portal.sign_in(&alice, 11)["status"], 503, "in doubt, nobody gets in");
}

#[test]
fn a_password_that_must_be_changed_stops_a_remembered_browser_but_no_passkey() {
    let certificates = Certificates::new();
    let policy = format!("cn=policy,{PEOPLE}");
    let entries = format!(
        "dn: {policy}\nobjectClass: device\nobjectClass: pwdPolicy\ncn: policy\n\
         pwdAttribute: userPassword\npwdMustChange: TRUE\n\n{}",
        Slapd::person("alice", &format!("pwdPolicySubentry: {policy}\n"))
    );
    let access = "access to attrs=userPassword by self write by anonymous auth by * none\n";
    let slapd = Slapd::load(&certificates, access, &entries);
    let portal = Portal::start(&certificates, &slapd);
    portal.node.cli(&["application", "edit", "portal", "--remember-browser", "30d"]).done();
    let alice = portal.enrol();
    portal.node.cli_with(&["user", "pin", "alice"], "8302\n").done();
    slapd.admin.modify(&format!("uid=alice,{PEOPLE}"), "add", "pwdReset", "TRUE");
    let post = |path: &str, mut body: Value| {
        body["portal"] = json!(true);
        portal.call("", path, Some(body))
    };
    let with_password = |field: &str, value: Value| {
        let mut body = json!({ "username": "alice", "password": Slapd::password("alice") });
        body[field] = value;
        post("/sessions", body)["login"].clone()
    };

    let session = text(&portal.sign_in(&alice, 7)["session"]["secret"]);
    let browser = text(&portal.call(&session, "/account/browsers", Some(json!({})))["secret"]);
    assert_eq!(with_password("browsers", json!([browser]))["asks"], "passcode");

    // The key has not verified her, so the old password must also travel past the PIN.
    let offer = portal.call("", "/sessions/passkey?portal=true", None);
    let answer = sign(&text(&offer["passkey"]["challenge"]), PAGE, TOUCHED, 8);
    let signed = json!({ "question": offer["question"], "answer": answer });
    let asked = with_password("first_passkey", signed);
    assert_eq!(asked["asks"], "passkey_pin");
    let due = post("/sessions", json!({ "login": asked["id"], "passcode": "8302" }));
    let new = json!({ "login": due["login"]["id"], "password": "Quite-another-0ne" });
    let changed = post("/sessions/password", new);
    let secret = text(&post("/sessions", json!({ "login": text(&changed["login"]) }))["secret"]);
    assert_eq!(portal.call(&secret, "/account/browsers", None)["items"], json!([]));
}
