//! Calls by a provider that talks to the user itself, and asks the nodes what to say.

use std::process::Command;

use watchword_radius::packet::Code;

use crate::delivery::app::{address, node};
use crate::harness::{Certificates, Nas, Node, PASSWORD, VoiceService, run, silence};

fn add_provider(node: &Node, service: &VoiceService) {
    node.cli(&["method", "add", "jo", "phone", "--number", "+49 30 22730000", "--by", "call"])
        .done();
    node.cli(&["settings", "set", "app.url", &address(node)]).done();
    let secret = node.directory().write_file("provider.secret", "secret").display().to_string();
    let url = format!("http://{}/{{account}}/Calls.json", service.address);
    let add = ["provider", "add", "voice", "calls", "--url", &url, "--sender", "+49302273"];
    node.cli(&[&add[..], &["--account", "mfa", "--password-file", &secret]].concat()).done();
}

#[test]
fn a_call_is_answered_at_whichever_node_the_provider_asks() {
    let certificates = Certificates::new();
    let mut service = VoiceService::start(&certificates);
    let node = node(&certificates, &[]);
    add_provider(&node, &service);
    let mut nas = Nas::new(&node);
    for (manner, code, reason) in [
        ("#", Code::AccessAccept, "approved by a call to "),
        ("silence #", Code::AccessAccept, "approved by a call to "),
        ("busy", Code::AccessReject, "the phone was busy"),
        // The `#` that ends a wrong answer must not count as an approval.
        ("9# 0#", Code::AccessReject, "nothing right was pressed in the call"),
        ("silence", Code::AccessReject, "nothing was pressed in the call"),
    ] {
        service.will(manner);
        assert_eq!(nas.login("jo", PASSWORD), code, "{manner}: {}", node.last_reason());
        assert!(node.last_reason().starts_with(reason), "{manner}: {}", node.last_reason());
    }
    node.cli_with(&["user", "pin", "jo"], "4711\n").done();
    for (manner, code, reason) in [
        ("4712# 4711#", Code::AccessAccept, "approved by a call to "),
        ("0#", Code::AccessReject, "reported as fraud"),
    ] {
        service.will(manner);
        assert_eq!(nas.login("jo", PASSWORD), code, "{manner}: {}", node.last_reason());
        assert!(node.last_reason().starts_with(reason), "{manner}: {}", node.last_reason());
    }
    service.hears("enter your PIN, then press hash");
}

#[test]
fn a_pin_is_changed_and_a_fraud_confirmed_in_a_call() {
    let certificates = Certificates::new();
    let mut service = VoiceService::start(&certificates);
    let node = node(&certificates, &[]);
    add_provider(&node, &service);
    node.cli_with(&["user", "pin", "jo", "--temporary"], "4711\n").done();
    node.cli(&["settings", "set", "fraud.block_days", "1"]).done();
    let mut nas = Nas::new(&node);
    for (manner, code, reason) in [
        // The PIN has expired. The first new one is weak, and the next two are not typed the same
        // twice.
        ("4711# 1234# 2580# 2581# 2580# 2581#", Code::AccessReject, "nothing right was pressed"),
        ("4711# 2580# 2580#", Code::AccessAccept, "approved by a call to "),
        ("4711# 2580*# 1470# 1470#", Code::AccessAccept, "approved by a call to "),
        ("1470#", Code::AccessAccept, "approved by a call to "),
        // A user who has begun to report a fraud cannot approve the login any more.
        ("0# # 5# #", Code::AccessReject, "declined"),
        ("0# 5# 1#", Code::AccessReject, "reported as fraud"),
    ] {
        service.will(manner);
        assert_eq!(nas.login("jo", PASSWORD), code, "{manner}: {}", node.last_reason());
        assert!(node.last_reason().starts_with(reason), "{manner}: {}", node.last_reason());
    }
    assert_eq!(node.user("jo")["state"], "blocked");
}

#[test]
fn the_next_phone_is_called_by_way_of_the_provider_too() {
    let certificates = Certificates::new();
    let mut service = VoiceService::start(&certificates);
    let node = node(&certificates, &[]);
    add_provider(&node, &service);
    let add = ["method", "add", "jo", "phone", "--by", "call", "--number", "+49 30 22730001"];
    node.cli(&[&add[..], &["--extension", ",12"]].concat()).done();
    service.will("busy");
    service.will("#");
    assert_eq!(Nas::new(&node).login("jo", PASSWORD), Code::AccessAccept, "{}", node.last_reason());
    service.hears("+49302273 calls +493022730000");
    service.hears("+49302273 calls +493022730001, then ww12");
}

#[test]
fn calls_are_in_the_users_language_and_in_recordings_of_ones_own() {
    let certificates = Certificates::new();
    let mut service = VoiceService::start(&certificates);
    let node = node(&certificates, &[]);
    add_provider(&node, &service);
    let mut nas = Nas::new(&node);
    let mut call = |language: &str| {
        node.cli(&["user", "edit", "jo", "--language", language]).done();
        service.will("#");
        assert_eq!(nas.login("jo", PASSWORD), Code::AccessAccept, "{}", node.last_reason());
    };
    call("de");
    let file = |name: &str, seconds| {
        let path = node.directory().path(name);
        std::fs::write(&path, silence(seconds)).expect("a file");
        path.display().to_string()
    };
    let add = |file: &str| node.cli(&["recording", "add", file, "--language", "fr"]);
    assert!(add(&file("greeting.wav", 2)).done().contains("2.0 s"));
    assert!(add(&file("again.wav", 13)).refused().contains("longer than 12 seconds"));
    assert!(add(&file("hello.wav", 1)).refused().contains("valid prompts: greeting, "));
    call("fr");
    for said in [
        "Danke. Sie werden angemeldet.",
        "played 16000 bytes of audio/ulaw",
        // There is no French recording for this, so the provider speaks the built-in words.
        "Merci. Votre connexion est approuvée.",
    ] {
        service.hears(said);
    }
    node.cli(&["recording", "remove", "greeting", "--language", "fr"]).done();
    assert_eq!(node.cli(&["recording", "list", "--format", "json"]).json(), serde_json::json!([]));
}

#[test]
fn a_text_is_answered_by_way_of_the_provider() {
    let certificates = Certificates::new();
    let mut service = VoiceService::start(&certificates);
    let node = node(&certificates, &[]);
    node.cli(&["method", "add", "jo", "phone", "--number", "+49 30 22730000", "--by", "reply"])
        .done();
    node.cli(&["settings", "set", "app.url", &address(&node)]).done();
    let secret = node.directory().write_file("provider.secret", "secret").display().to_string();
    let url = format!("http://{}/{{account}}/Messages.json", service.address);
    let add = ["provider", "add", "http", "texts", "--like", "twilio", "--url", &url];
    let account = ["--account", "mfa", "--password-file", &secret];
    assert!(node.cli(&[&add[..], &account].concat()).refused().contains("--sender"));
    node.cli(&[&add[..], &account, &["--sender", "+15005550006"]].concat()).done();
    let page = format!("{}/MultiFactorAuthMobile/v1/text", address(&node));
    let mut nas = Nas::new(&node);
    service.will(&page);
    assert_eq!(nas.login("jo", PASSWORD), Code::AccessAccept, "{}", node.last_reason());
    assert!(node.last_reason().starts_with("approved by a text from "), "{}", node.last_reason());
}

#[test]
fn nobody_else_says_what_was_pressed_or_lost() {
    let certificates = Certificates::new();
    let service = VoiceService::start(&certificates);
    let node = node(&certificates, &[]);
    add_provider(&node, &service);
    let none = "0".repeat(32);
    let told = |page: &str, signature: &str| {
        let url = format!("{}/MultiFactorAuthMobile/v1/{page}", address(&node));
        let header = format!("X-Twilio-Signature: {signature}");
        let mut command = Command::new("curl");
        command.args(["--silent", "--fail-with-body", "--cacert", &certificates.authority()]);
        run(command.args(["--header", &header, "--data", "Digits=%23", &url]), "")
    };
    let call = format!("voice/{none}/{none}");
    for page in [&*format!("{call}/0"), &format!("{call}/end"), "text"] {
        for signature in ["", "AAAAAAAAAAAAAAAAAAAAAAAAAAA="] {
            let refused = told(page, signature);
            assert!(refused.status != Some(0), "{page}: {refused}");
            assert!(refused.stdout.contains("unknown_app"), "{page}: {refused}");
        }
    }
    let lost = format!("{}/MultiFactorAuthMobile/v1/text/{none}/{none}", address(&node));
    let mut command = Command::new("curl");
    let refused = run(command.args(["--silent", "--cacert", &certificates.authority(), &lost]), "");
    assert!(refused.stdout.contains("unknown_app"), "{refused}");
}
