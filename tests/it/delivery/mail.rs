//! Mail to users and administrators.

use serde_json::Value;

use crate::delivery::app::{Phone, address, node};
use crate::harness::{Certificates, Mailbox, Nas, Node, PASSWORD, Question};

pub(crate) fn add_mail(node: &Node, mailbox: &Mailbox) {
    let address = mailbox.address.to_string();
    let add = ["provider", "add", "smtp", "mail", "--address", &address, "--security", "none"];
    node.cli(&[&add[..], &["--sender", "Watchword <mfa@example.org>"]].concat()).done();
}

#[test]
fn mails_go_by_tls_under_an_account() {
    let certificates = Certificates::new();
    let node = Node::start();
    let secret = node.directory().write_file("mail.secret", "secret").display().to_string();
    let authority = certificates.authority();
    for security in ["starttls", "tls"] {
        let mailbox = Mailbox::guarded(&certificates, security);
        let address = mailbox.address.to_string();
        let add = ["provider", "add", "smtp", "mail", "--address", &address, "--replace"];
        let add = [&add[..], &["--security", security, "--sender", "mfa@example.org"]].concat();
        let test = || node.cli(&["provider", "test", "mail", "operator@example.org"]);
        node.cli(&[&add[..], &["--ca-file", &authority]].concat()).done();
        test().refused();
        let account = ["--account", "mfa", "--password-file", &secret];
        node.cli(&[&add[..], &account].concat()).done();
        let said = test().refused();
        assert!(said.contains(&certificates.fingerprint), "{said}");
        let pinned = ["--fingerprint", &certificates.fingerprint];
        node.cli(&[&add[..], &account, &pinned].concat()).done();
        test().done();
        node.cli(&[&add[..], &account, &["--ca-file", &authority]].concat()).done();
        test().done();
        mailbox.line("This is a test message from Watchword.");
    }
}

#[test]
fn mails_go_by_oauth_as_at_microsoft_and_google() {
    let (certificates, node) = (Certificates::new(), Node::start());
    let mailbox = Mailbox::guarded(&certificates, "starttls");
    let (_service, tokens) = Mailbox::identity_service(&certificates);
    let (address, authority) = (mailbox.address.to_string(), certificates.authority());
    let add = |account: &str, login: &[&str]| {
        let add = ["provider", "add", "smtp", "mail", "--replace", "--address", &address];
        let sender = ["--sender", "mfa@example.org", "--account", account];
        let more = ["--ca-file", &authority, "--ehlo-name", "node.example.org"];
        node.cli(&[&add[..], &sender, &more, login].concat()).done();
    };
    let with_secret = |account: &str, secret: &str| {
        let file = node.directory().write_file("client.secret", secret).display().to_string();
        let client = ["--oauth-client-id", "app", "--password-file", &file];
        add(account, &[client, ["--oauth-token-url", &tokens, "--oauth-scope", "mail"]].concat());
    };
    let test = || node.cli(&["provider", "test", "mail", "operator@example.org"]);

    with_secret("mfa@example.org", "a~b+c&d");
    test().done();
    mailbox.line("mfa@example.org greets as node.example.org with granted-1");
    test().done();
    let key = certificates.path("google.json").display().to_string();
    add("mfa@example.org", &["--service-account", &key]);
    test().done();
    // The second mail has needed no new token.
    mailbox.line("with granted-2");

    for (account, secret, reason) in
        [("mfa@example.org", "ended", "invalid_client"), ("jo@example.org", "a~b+c&d", "535")]
    {
        with_secret(account, secret);
        let said = test().refused();
        assert!(said.contains(reason), "{said}");
        assert_eq!(
            node.cli(&["status", "--format", "json"]).json()["alerts"][0]["kind"],
            "provider"
        );
    }
}

#[test]
fn a_user_is_invited_by_mail_and_administrators_hear_of_frauds() {
    let (certificates, mailbox) = (Certificates::new(), Mailbox::start());
    let node = node(&certificates, &[]);
    add_mail(&node, &mailbox);
    let tested = node.cli(&["provider", "test", "mail", "operator@example.org"]).done();
    assert_eq!(tested, "the provider accepted the email");
    mailbox.line("This is a test message from Watchword.");
    assert!(
        node.cli(&["provider", "test", "mail", "nobody"])
            .refused()
            .contains("not a valid email address")
    );

    let invite = ["method", "invite", "jo", "--mail", "--format", "json"];
    assert!(node.cli(&invite).refused().contains("the user has no email address"));
    node.cli(&["user", "edit", "jo", "--mail", "jo@example.org"]).done();
    node.cli(&["settings", "set", "app.url", &address(&node)]).done();
    let invited = node.cli(&invite).json();
    let code = invited["code"].as_str().expect("a code");
    assert!(invited["url"].as_str().expect("a link").ends_with(code));
    let printed = node.cli(&["method", "invite", "jo"]).done();
    assert!(printed.contains("/MultiFactorAuthMobile/#") && printed.contains('█'), "{printed}");
    assert!(node.cli(&["method", "invite", "--help"]).done().contains("[default: 10m"));
    mailbox.line("To: jo@example.org");
    mailbox.line(invited["portal_url"].as_str().expect("a link to the portal"));
    let line = mailbox.line("the code work until ");
    let (_, until) = line.rsplit_once("until ").expect("an end");
    assert!(until.split(' ').count() >= 4, "{until} is said in words");
    // Like most mail servers, this one accepts only ASCII.
    node.cli(&["user", "edit", "jo", "--mail", "jo@müller.example"]).done();
    node.cli(&invite).done();
    mailbox.line("To: jo@xn--mller-kva.example");
    assert!(node.user("jo")["invited_until"].is_string());
    node.cli(&["method", "invite", "jo", "--withdraw"]).done();
    assert!(node.user("jo")["invited_until"].is_null());
    assert!(
        node.cli(&["method", "invite", "jo", "--withdraw"])
            .refused()
            .contains("or already been used")
    );
    assert!(node.cli(&["audit"]).done().contains("user.withdraw_invitation"));

    node.cli(&["settings", "set", "notify.mail", "one@example.org, two@example.org"]).done();
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    mailbox.line("Subject: A phone was added to your account jo");
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    phone.run(&["decline", "--fraud"]).done();
    mailbox.line("To: one@example.org");
    mailbox.line("To: two@example.org");
    mailbox.line("jo reported that someone else tried to sign in to vpn");
}

#[test]
fn an_invitation_that_nobody_can_mail_is_printed_and_good() {
    let (certificates, mailbox) = (Certificates::new(), Mailbox::start());
    let node = node(&certificates, &[]);
    add_mail(&node, &mailbox);
    drop(mailbox);
    node.cli(&["user", "edit", "jo", "--mail", "jo@example.org"]).done();
    node.cli(&["settings", "set", "app.url", &address(&node)]).done();
    let invited = node.cli(&["method", "invite", "jo", "--mail", "--format", "json"]);
    assert_eq!(invited.status, Some(1), "{invited}");
    assert!(invited.stderr.contains("give the activation code to jo manually"), "{invited}");
    let invitation: Value = serde_json::from_str(&invited.stdout).expect("JSON");
    let code = invitation["code"].as_str().expect("a code");
    Phone::activated(&node, &certificates, code, "phone.json");
}
