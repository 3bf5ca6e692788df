//! A source as its administrator sees it, and what the stories share.

use std::time::Instant;

use serde_json::Value;
use watchword_radius::packet::Code;

use crate::harness::{
    Certificates, Domain, KEY, Mailbox, Nas, Node, Outcome, READER, Samba, Slapd, TcpRelay,
    in_namespaces, may_look_again,
};

pub(super) const STAFF: &str = "OU=Staff,DC=lab,DC=test";
pub(super) const ALICE: &str = "CN=Alice Adams,OU=Sales,OU=Staff,DC=lab,DC=test";
pub(super) const BOB: &str = "CN=Bob Brown,OU=Engineering,OU=Staff,DC=lab,DC=test";
pub(super) const CAROL: &str = "CN=Carol Clark,OU=Engineering,OU=Staff,DC=lab,DC=test";
pub(super) const ERIN: &str = "CN=Erin Evans,OU=Support,OU=Staff,DC=lab,DC=test";
pub(super) const PILOT: &str = "CN=Pilot,OU=Groups,DC=lab,DC=test";
/// Values of `userAccountControl`.
pub(super) const ENABLED: &str = "66048";
pub(super) const DISABLED: &str = "66050";

/// The commands for one source, at one node.
#[derive(Clone, Copy)]
pub(super) struct Source<'n> {
    pub(super) node: &'n Node,
    pub(super) name: &'static str,
}

impl<'n> Source<'n> {
    /// Connects `lab.test` with one of its accounts, and adds it as a source without rules.
    pub(super) fn lab(node: &'n Node, lab: &Domain, account: &str) -> Self {
        Self::domain(node, "lab.test", account, &["--fingerprint", &lab.fingerprint])
    }

    /// The same through a relay.
    pub(super) fn relayed(node: &'n Node, lab: &Domain, account: &str) -> (Self, TcpRelay) {
        let relay = TcpRelay::to((lab.address, 636).into());
        let server = format!("ldaps://{}", relay.address);
        let more = ["--server", &server, "--fingerprint", &lab.fingerprint];
        (Self::domain(node, "lab.test", account, &more), relay)
    }

    /// The same for any domain, with further arguments of `directory connect`.
    pub(super) fn domain(node: &'n Node, name: &'static str, account: &str, more: &[&str]) -> Self {
        connect(node, name, account, &Samba::password(account), more).done();
        Self::add(node, name)
    }

    /// Connects `example.org` at this server, and adds it as a source without rules.
    pub(super) fn openldap(node: &'n Node, server: &str, certificates: &Certificates) -> Self {
        let more = ["--server", server, "--ca-file", &certificates.authority()];
        connect(node, "example.org", READER.0, READER.1, &more).done();
        Self::add(node, "example.org")
    }

    /// Runs start only when the test says so, or when it changes the source.
    fn add(node: &'n Node, name: &'static str) -> Self {
        node.cli(&["sync", "add", name, "--every", "24h"]).done();
        Self { node, name }
    }

    /// Runs `watchword sync COMMAND SOURCE ARGUMENTS`, which answers in JSON.
    pub(super) fn cli(self, command: &str, arguments: &[&str]) -> Outcome {
        self.printing(command, &[arguments, &["--format", "json"]].concat())
    }

    /// The same with the answer for people.
    pub(super) fn printing(self, command: &str, arguments: &[&str]) -> Outcome {
        let command: Vec<_> = command.split(' ').collect();
        self.node.cli(&[&["sync"], &command[..], &[self.name], arguments].concat())
    }

    #[track_caller]
    pub(super) fn add_rule(self, rule: &[&str]) -> Self {
        self.cli("rule add", rule).done();
        self
    }

    #[track_caller]
    pub(super) fn show(self) -> Value {
        self.cli("show", &[]).json()
    }

    /// Makes a run, which must succeed. Returns the source.
    #[track_caller]
    pub(super) fn run(self) -> Value {
        let source = self.cli("run", &[]).json();
        println!("{}", source["last_run"]);
        source
    }

    /// Makes a run, which must fail and change nobody's state. Returns its sentence.
    #[track_caller]
    pub(super) fn failed_run(self) -> String {
        let before = counts(&self.show());
        let sentence = self.cli("run", &["--full"]).refused();
        println!("{sentence}");
        let after = self.show();
        assert_eq!((counts(&after), &after["state"]), (before, &"failing".into()), "{after}");
        sentence
    }

    /// Waits until the source `holds`, as long as people keep coming. Returns the source.
    #[track_caller]
    pub(super) fn wait_for(self, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
        let (mut begun, mut before) = (Instant::now(), Value::Null);
        loop {
            let source = self.show();
            if holds(&source) {
                return source;
            }
            if source["people"] != before {
                (begun, before) = (Instant::now(), source["people"].clone());
            }
            assert!(may_look_again(begun), "{what}: {source}");
        }
    }

    /// Waits for an alert about the source, and returns its text.
    #[track_caller]
    pub(super) fn alert(self, kind: &str) -> String {
        let begun = Instant::now();
        loop {
            let alerts = self.node.cli(&["alert", "list", "--format", "json"]).stdout;
            let alerts: Value = serde_json::from_str(&alerts).expect("JSON");
            let mut all = list(&alerts).iter();
            if let Some(alert) = all.find(|it| it["kind"] == kind && it["subject"] == self.name) {
                return text(&alert["text"]).to_owned();
            }
            assert!(may_look_again(begun), "no alert {kind}: {alerts}");
        }
    }
}

/// Runs `directory connect`.
pub(super) fn connect(
    node: &Node,
    domain: &str,
    account: &str,
    password: &str,
    more: &[&str],
) -> Outcome {
    let file = node.directory().write_file("account.password", password);
    let file = file.to_str().expect("UTF-8");
    let fixed =
        ["directory", "connect", domain, "--account", account, "--account-password-file", file];
    node.cli(&[&fixed[..], more].concat())
}

/// How many people a source has, how many leavers, and how many leavers wait.
pub(super) fn counts(source: &Value) -> [u64; 3] {
    ["people", "leavers", "waiting"].map(|field| source[field].as_u64().expect("a number"))
}

/// The user names in a list of a preview or a run, sorted.
pub(super) fn names(affected: &Value) -> Vec<&str> {
    sorted(&affected["people"], "username")
}

/// The phone numbers of a user, sorted.
pub(super) fn numbers(user: &Value) -> Vec<&str> {
    sorted(&user["devices"], "number")
}

fn sorted<'v>(records: &'v Value, field: &str) -> Vec<&'v str> {
    let mut texts: Vec<_> = list(records).iter().filter_map(|it| it[field].as_str()).collect();
    texts.sort_unstable();
    texts
}

#[track_caller]
pub(super) fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap_or_else(|| panic!("not a list: {value}"))
}

#[track_caller]
pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a text: {value}"))
}

/// Gives a user a token with the key for that name.
#[track_caller]
pub(super) fn give_token(node: &Node, user: &str) {
    node.cli(&["method", "add", user, "hotp", "--key", KEY.of(user).0]).done();
}

/// Whether a RADIUS login with the password of `account` in the domain and this passcode of its token
/// is accepted.
pub(super) fn logs_in(node: &Node, typed: &str, account: &str, counter: u64) -> bool {
    logs_in_with(node, typed, account, &KEY.of(account).passcode(counter))
}

/// The same with any passcode.
pub(super) fn logs_in_with(node: &Node, typed: &str, account: &str, passcode: &str) -> bool {
    let both = format!("{},{passcode}", Samba::password(account));
    Nas::new(node).login(typed, &both) == Code::AccessAccept
}

/// The same with the password in OpenLDAP, and Alice's token.
pub(super) fn logs_in_at_openldap(node: &Node, typed: &str, account: &str, counter: u64) -> bool {
    let both = format!("{},{}", Slapd::password(account), KEY.passcode(counter));
    Nas::new(node).login(typed, &both) == Code::AccessAccept
}

/// Starts a mail server, and lets the node send invitations through it.
pub(super) fn with_mail(node: &Node) -> Mailbox {
    // The portal does not ask the directory here.
    node.cli(&["settings", "set", "invitation.needs_password", "0"]).done();
    let mailbox = Mailbox::start();
    crate::delivery::mail::add_mail(node, &mailbox);
    node.cli(&["settings", "set", "app.url", "https://mfa.example.org"]).done();
    mailbox
}

/// The LDIF of an enabled account in Active Directory, with `more` lines and the usual password.
pub(super) fn account(dn: &str, name: &str, more: &str) -> String {
    let quoted = format!("\"{}\"", Samba::password(name));
    let password: Vec<u8> = quoted.encode_utf16().flat_map(u16::to_le_bytes).collect();
    format!(
        "dn: {dn}\nobjectClass: user\nsAMAccountName: {name}\nuserAccountControl: {ENABLED}\n\
         unicodePwd:: {}\n{more}\n",
        data_encoding::BASE64.encode(&password)
    )
}

/// Expects that a run after the first, which `relay` has passed on, reads a small part of what the
/// first has read, and records nothing but itself.
#[track_caller]
pub(super) fn assert_quiet_run(source: Source<'_>, relay: &TcpRelay) {
    let last = || source.node.cli(&["audit", "--limit", "1", "--format", "json"]).json();
    let (first_bytes, before) = (relay.bytes(), last());
    let run = source.run()["last_run"].clone();
    let bytes = relay.bytes() - first_bytes;
    println!("{first_bytes} bytes up to the end of the first run, {bytes} for the next");
    assert!(bytes < first_bytes / 50, "{bytes} of {first_bytes} bytes: {run}");
    let after = last();
    assert!(text(&after[0]["about"]).contains(source.name), "the run is in the audit: {after}");
    // One record says who has started the run.
    let number = |audit: &Value| audit[0]["number"].as_u64().expect("a number");
    assert!((1..=2).contains(&(number(&after) - number(&before))), "{before} {after}");
}

/// Tells a story twice in the test's own namespaces: with an ordinary account, and with one that has
/// the right to replicate. Only that one sees deleted entries.
pub(super) fn for_each_account(story: impl Fn(&str)) {
    in_namespaces(|| {
        for account in ["reader", "dirsync"] {
            println!("with the account {account}");
            story(account);
        }
    });
}
