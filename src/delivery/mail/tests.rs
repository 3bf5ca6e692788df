//! Tests the dialogue with servers that answer as Microsoft, Google, Postfix and Exim do.

use std::sync::Mutex;

use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, DuplexStream};
use watchword_base::connect::Wire;
use watchword_base::error_chain::chain;
use watchword_core::id::ProviderId;
use watchword_core::provider::{Gateway, MailOptions, Provider, ProviderEntry, ProviderFields};
use watchword_keys::config::KeySource;
use watchword_keys::{Keyring, Owner};

use super::*;
use crate::{Deliveries, Message};

/// A provider whose server has one unusual answer.
struct Scripted {
    deliveries: Deliveries,
    entry: ProviderEntry,
    heard: Arc<Mutex<Vec<String>>>,
    _dir: tempfile::TempDir,
}

impl Scripted {
    /// The server gives `answer` to a line that begins with `command`.
    fn new(command: &'static str, answer: &'static str) -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let keys = Keyring::create(dir.path(), &KeySource::File(dir.path().join("key")));
        let (keys, id) = (Arc::new(keys.expect("a key")), ProviderId([1; 16]));
        let password = keys.seal(Owner::ProviderPassword(id), b"secret").expect("sealed");
        let (host, security, trust) = ("mail".into(), Security::None, Trust::System);
        let fields = ProviderFields {
            name: "mail".into(),
            sender: "mfa@example.org".into(),
            account: Some(("mfa".into(), password)),
            timeout_ms: 30_000,
            through: [].into(),
            gateway: Gateway::Smtp { host, port: 25, security, trust },
            mail: MailOptions::default(),
            gets_updates: false,
            limits: Default::default(),
        };
        let heard = Arc::new(Mutex::new(Vec::new()));
        let log = heard.clone();
        let dial: Dial = Arc::new(move |_, _| {
            let (near, far) = tokio::io::duplex(65_536);
            tokio::spawn(serve(far, (command, answer), log.clone()));
            Box::pin(async move { Ok(Box::new(near) as Wire) })
        });
        let entry = (id, Arc::new(Provider { added: 1, revision: 1, fields }));
        Self { deliveries: Deliveries::dialling(keys, dial), entry, heard, _dir: dir }
    }

    async fn mail(&self, to: &str) -> Result<(), String> {
        let (subject, text) = ("A subject".to_owned(), "one\n.\ntwo".to_owned());
        let app_url = "https://mfa.example.org".into();
        let mail = Message::Mail { to: to.into(), subject, text, app_url, rich: None };
        let carriers = std::slice::from_ref(&self.entry);
        let sent = self.deliveries.send(carriers, &mail, Duration::ZERO).await;
        sent.map(drop).map_err(|error| chain(&error))
    }

    fn alert(&self) -> Option<String> {
        self.deliveries.failure_of(&self.entry)
    }
}

async fn serve(
    wire: DuplexStream,
    (command, answer): (&str, &str),
    heard: Arc<Mutex<Vec<String>>>,
) -> std::io::Result<()> {
    let (reader, mut writer) = tokio::io::split(wire);
    let (mut lines, mut previous) = (BufReader::new(reader).lines(), "");
    writer.write_all(b"220 ready\r\n").await?;
    while let Some(line) = lines.next_line().await? {
        heard.lock().expect("unpoisoned").push(line.clone());
        previous = match (previous, &*line) {
            ("354 go on", line) if line != "." => continue,
            (_, line) if line.starts_with(command) => answer,
            ("334 VXNlcm5hbWU6", _) => "334 UGFzc3dvcmQ6",
            (_, "AUTH LOGIN") => "334 VXNlcm5hbWU6",
            (_, "DATA") => "354 go on",
            (_, line) if line.starts_with("EHLO") => "250-mail\r\n250 AUTH LOGIN XOAUTH2",
            _ => "250 fine",
        };
        writer.write_all(format!("{previous}\r\n").as_bytes()).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_mail_server_is_greeted_with_a_full_name_and_gets_the_whole_mail() {
    let server = Scripted::new("QUIT", "221 bye");
    assert_eq!(server.mail("jo@example.org").await, Ok(()));
    let heard = server.heard.lock().expect("unpoisoned").join("|");
    let name = ehlo::host_name().unwrap_or_else(|| "mfa.example.org".to_owned());
    let login = format!("AUTH LOGIN|{}|{}", BASE64.encode(b"mfa"), BASE64.encode(b"secret"));
    let envelope = "MAIL FROM:<mfa@example.org>|RCPT TO:<jo@example.org>|DATA|";
    assert!(heard.starts_with(&format!("EHLO {name}|{login}|{envelope}")), "{heard}");
    assert!(heard.ends_with("|one|..|two|.|QUIT"), "{heard}");
}

#[tokio::test]
async fn mail_that_fails_for_everybody_raises_an_alert() {
    for (command, answer) in [
        ("AUTH", "550 5.7.30 Basic authentication is not supported for Client Submission"),
        ("AUTH", "535 5.7.139 Authentication unsuccessful"),
        ("EHLO", "421 4.7.0 Try again later, closing connection"),
        ("MAIL", "550 5.7.1 Invalid credentials for relay"),
        ("RCPT", "554 5.7.1 Client host rejected"),
        ("RCPT", "504 5.5.2 Helo command rejected"),
        (".", "554 5.2.252 SendAsDenied"),
    ] {
        let server = Scripted::new(command, answer);
        let said = server.mail("jo@example.org").await.expect_err(answer);
        assert!(server.alert().is_some_and(|why| why.contains(answer)), "{answer}: {said}");
        assert_eq!(said.contains("tenant ID"), answer.contains("5.7.30"), "{said}");
    }
}

#[tokio::test]
async fn refused_recipients_raise_an_alert_only_if_nobody_gets_mail() {
    for answer in [
        "550 5.1.1 no such user",
        "451 4.3.0 try again later",
        "554 5.7.1 Relay access denied",
        "550 relay not permitted",
    ] {
        let server = Scripted::new("RCPT TO:<gone", answer);
        for to in ["gone1", "gone1", "gone1", "gone2", "jo", "gone3", "gone4"] {
            let sent = server.mail(&format!("{to}@example.org")).await;
            assert_eq!((sent.is_ok(), server.alert()), (to == "jo", None), "{to}");
        }
        server.mail("gone5@example.org").await.expect_err("refused");
        assert!(server.alert().is_some_and(|why| why.contains(answer)), "{answer}");
        server.mail("jo@example.org").await.expect("taken");
        assert_eq!(server.alert(), None);
    }
}

#[test]
fn a_mail_has_all_headers_that_servers_look_for() {
    let address = |text| mailbox(text).expect("an address");
    let sender = address("Watchword <mfa@example.org>");
    let written = || {
        let to = address("jo@example.org");
        let mail = message(&sender, to, "A subject", ("Grüße", None)).expect("a mail");
        String::from_utf8(mail.formatted()).expect("text")
    };
    let mail = written();
    for header in ["From", "To", "Subject", "Date", "Message-ID", "MIME-Version", "Content-Type"] {
        let lines = mail.lines().filter(|line| line.starts_with(&format!("{header}: ")));
        assert_eq!(lines.count(), 1, "{header} in {mail}");
    }
    let id =
        |mail: &str| mail.lines().find(|line| line.starts_with("Message-ID")).map(str::to_owned);
    assert!(id(&mail).is_some_and(|id| id.ends_with("@example.org>")), "{mail}");
    assert_ne!(id(&mail), id(&written()));
}

#[test]
fn a_domain_with_an_umlaut_is_written_as_every_server_takes_it() {
    for (typed, sent) in [
        ("jo@müller.example", Some("jo@xn--mller-kva.example")),
        ("Jo <jo@MÜLLER.example>", Some("Jo <jo@xn--mller-kva.example>")),
        ("jo@mail_1.example", Some("jo@mail_1.example")),
        ("jörg@example.org", Some("jörg@example.org")),
        ("jo@", None),
        ("jo@a..example", None),
    ] {
        assert_eq!(mailbox(typed).map(|it| it.to_string()).as_deref(), sent, "{typed}");
    }
}
