//! Apps and providers that were made for the first release, f4e0539: the requests that they send,
//! and the answers that they need.
//!
//! Addresses, fields and words are written here as that release has them. So this must not use
//! names from today's code.

use std::fs;

use aws_lc_rs::hmac;
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use data_encoding::{BASE64, BASE64URL_NOPAD, HEXLOWER};
use serde_json::{Value, json};
use watchword_base::clock;
use watchword_radius::packet::Code;

use crate::cluster::certificate_dates::opened;
use crate::delivery::app::{address, invite, node};
use crate::harness::{
    Certificates, Fetched, Nas, Node, PASSWORD, Question, code_of, fetch, free_port, silence,
};

/// An app of jo.
struct App<'n> {
    node: &'n Node,
    authority: String,
    key: EcdsaKeyPair,
    device: String,
}

impl<'n> App<'n> {
    /// Enrols an app.
    fn new(node: &'n Node, certificates: &Certificates) -> Self {
        let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).expect("a key");
        let authority = certificates.authority();
        let stranger = Self { node, authority, key, device: "0".repeat(32) };
        let made = stranger.activate(&invite(node, "jo"));
        let made = record(&made, &["device", "issuer", "username"]);
        assert_eq!((&made["issuer"], &made["username"]), (&"Watchword".into(), &"jo".into()));
        Self { device: made["device"].as_str().expect("an id").to_owned(), ..stranger }
    }

    fn post(&self, page: &str, body: &Value) -> Fetched {
        let body = body.to_string();
        fetch(&url(self.node, page), &["--cacert", &self.authority, "--json", &body])
    }

    fn sign(&self, words: &[&str]) -> String {
        let text = format!("watchword app 1\n{}", words.join("\n"));
        let signature = self.key.sign(&SystemRandom::new(), text.as_bytes());
        BASE64.encode(signature.expect("a signature").as_ref())
    }

    fn activate(&self, code: &str) -> Fetched {
        let public_key = BASE64.encode(self.key.public_key().as_ref());
        self.post("activate", &json!({"code": code, "label": "phone", "public_key": public_key}))
    }

    fn logins(&self, time: u64) -> Fetched {
        let asking = json!({
            "device": self.device,
            "time": time,
            "signature": self.sign(&["ask", &self.device, &time.to_string()]),
            "wait_seconds": 30,
        });
        self.post("logins", &asking)
    }

    fn answer(&self, login: &Value, word: &str, number: Option<u8>, pin: Option<&str>) -> Fetched {
        let id = login["login"].as_str().expect("an id");
        let until = login["expires"].as_u64().expect("a time").to_string();
        let shown = number.map_or_else(|| "-".to_owned(), |number| number.to_string());
        let answer = json!({
            "device": self.device,
            "login": id,
            "answer": word,
            "number": number,
            "pin": pin,
            "signature": self.sign(&["answer", &self.device, id, &until, word, &shown]),
        });
        self.post("answer", &answer)
    }

    /// Tells the node how to wake the app, like the page in a browser.
    fn wake(&self) -> Fetched {
        let (endpoint, time) = ("https://push.example.org/1", clock::now().0);
        let p256dh = BASE64URL_NOPAD.encode(self.key.public_key().as_ref());
        let auth = BASE64URL_NOPAD.encode(&[1; 16]);
        let signed =
            self.sign(&["wake", &self.device, &time.to_string(), endpoint, &p256dh, &auth]);
        let waking = json!({
            "device": self.device,
            "time": time,
            "subscription": {"endpoint": endpoint, "keys": {"p256dh": p256dh, "auth": auth}},
            "signature": signed,
        });
        self.post("push", &waking)
    }
}

fn url(node: &Node, page: &str) -> String {
    format!("{}/MultiFactorAuthMobile/v1/{page}", address(node))
}

/// Returns the record in an answer, or the first one of a list. Checks that it has at least these
/// fields.
fn record(answer: &Fetched, fields: &[&str]) -> Value {
    assert_eq!((answer.status, &*answer.kind), (200, "application/json"), "{answer:?}");
    let body: Value = serde_json::from_str(&answer.body).expect("JSON");
    let record = body.get(0).unwrap_or(&body);
    for field in fields {
        assert!(record.get(field).is_some(), "{field} is gone from {record}");
    }
    record.clone()
}

/// Returns the status of a refusal, and its word for programs.
fn refusal(answer: &Fetched) -> (u16, String) {
    let body: Value = serde_json::from_str(&answer.body).expect("JSON");
    (answer.status, body["error"].as_str().expect("a word").to_owned())
}

#[test]
fn an_app_of_the_first_release_is_understood_and_understands() {
    let certificates = Certificates::new();
    let node = node(&certificates, &["--number-matching", "yes"]);
    node.cli_with(&["user", "pin", "jo"], "4711\n").done();
    let app = App::new(&node, &certificates);
    let names = ["login", "application", "remote", "since", "expires", "needs_number", "needs_pin"];
    let begin = |nas: &mut Nas| {
        let challenge = nas.ask(&Question::login("jo", PASSWORD));
        (record(&app.logins(clock::now().0), &names), challenge)
    };
    let mut nas = Nas::new(&node);

    let (login, challenge) = begin(&mut nas);
    assert_eq!((&login["application"], &login["remote"]), (&"vpn".into(), &"127.0.0.1".into()));
    assert_eq!((&login["needs_number"], &login["needs_pin"]), (&true.into(), &true.into()));
    let shown = Some(challenge.number());
    let wrong = app.answer(&login, "approve", shown, Some("0815"));
    assert_eq!(refusal(&wrong), (400, "wrong_pin".to_owned()));
    let right = app.answer(&login, "approve", shown, Some("4711"));
    assert_eq!((right.status, &*right.body), (204, ""));
    let empty = Question::login("jo", "").answering(&challenge);
    assert_eq!(code_of(&mut nas, &empty), Code::AccessAccept);

    for word in ["decline", "fraud"] {
        let (login, _) = begin(&mut nas);
        assert_eq!(app.answer(&login, word, None, None).status, 204, "{word}");
    }
    let (login, challenge) = begin(&mut nas);
    let another = if challenge.number() == 99 { 10 } else { 99 };
    let wrong = app.answer(&login, "approve", Some(another), Some("4711"));
    assert_eq!(refusal(&wrong), (400, "wrong_number".to_owned()));
    let late = app.answer(&login, "decline", None, None);
    assert_eq!(refusal(&late), (404, "not_found".to_owned()));

    record(&fetch(&url(&node, "push"), &["--cacert", &app.authority]), &["key"]);
    assert_eq!(app.wake().status, 204);
    assert_eq!(refusal(&app.logins(0)), (400, "clock".to_owned()));
    assert_eq!(refusal(&app.activate("ABCD-EFGH-IJKL-MNOP")), (404, "not_found".to_owned()));
    let stranger = App { device: "0".repeat(32), ..app };
    assert_eq!(refusal(&stranger.logins(clock::now().0)), (403, "unknown_app".to_owned()));
}

#[test]
fn a_provider_finds_the_pages_of_the_first_release() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.cli(&["settings", "set", "app.url", &address(&node)]).done();
    let secret = node.directory().write_file("provider.secret", "secret").display().to_string();
    // The nodes send no texts and make no calls here, so no provider needs to run.
    let there = format!("http://{}/{{account}}", free_port());
    let account = ["--account", "mfa", "--password-file", &secret, "--sender", "+15005550006"];
    for kind in [&["voice", "calls"][..], &["http", "texts", "--like", "twilio"]] {
        node.cli(&[&["provider", "add"], kind, &["--url", &there], &account].concat()).done();
    }
    let authority = certificates.authority();
    let nobody = "0".repeat(32);
    let call = format!("voice/{nobody}/{nobody}");
    for (page, status, kind, begins) in [
        (&*call, 200, "text/xml", "<Response>"),
        (&format!("{call}/0"), 200, "text/xml", "<Response>"),
        (&format!("{call}/end"), 204, "", ""),
        ("text", 200, "text/xml", "<Response/>"),
    ] {
        let url = url(&node, page);
        // The signature covers the address, and after it each field with its value.
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, b"secret");
        let signature = hmac::sign(&key, format!("{url}Digits7").as_bytes());
        let signature = format!("X-Twilio-Signature: {}", BASE64.encode(signature.as_ref()));
        let arguments = ["--cacert", &authority, "--header", &signature, "--data", "Digits=7"];
        let said = fetch(&url, &arguments);
        assert_eq!((said.status, &*said.kind), (status, kind), "{page}: {said:?}");
        assert!(said.body.starts_with(begins), "{page}: {said:?}");
    }

    // The address at which a provider reports lost texts, as a node of that release has given it.
    let (_, keys) = opened(node.directory());
    let proof = keys.short_digest("lost text", &[&[0; 16]]).expect("a digest");
    let lost = url(&node, &format!("text/{nobody}/{}", HEXLOWER.encode(&proof)));
    for form in [&[][..], &["--data", "status=16"]] {
        let said = fetch(&lost, &[&["--cacert", &authority], form].concat());
        assert_eq!((said.status, &*said.body), (200, ""), "{form:?}");
    }

    let greeting = node.directory().path("greeting.wav");
    fs::write(&greeting, silence(1)).expect("written");
    let greeting = greeting.display().to_string();
    node.cli(&["recording", "add", &greeting, "--language", "fr"]).done();
    let said = fetch(&url(&node, "said/fr/greeting"), &["--cacert", &authority]);
    assert_eq!((said.status, &*said.kind), (200, "audio/ulaw"));
}
