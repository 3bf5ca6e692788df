//! Tests which provider is asked, and how often. The providers answer as each test requires.

use std::io;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use watchword_core::directory::Trust;
use watchword_core::provider::Body;
use watchword_keys::config::KeySource;

use super::*;

const TIMEOUT: Duration = Duration::from_secs(10);

/// An HTTP gateway for SMS.
struct HttpGateway {
    entry: ProviderEntry,
    asked: Arc<Mutex<usize>>,
}

impl HttpGateway {
    /// Starts a gateway that gives these answers, and then repeats the last one.
    async fn new(name: u8, answers: &'static [&'static str]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let url = format!("http://{}/?{{to}}{{text}}", listener.local_addr().expect("an address"));
        let asked = Arc::new(Mutex::new(0));
        let gateway = Gateway::Http {
            url: url.into(),
            body: Body::None,
            trust: Trust::Fingerprints([[0; 32]].into()),
        };
        let fields = ProviderFields {
            name: name.to_string().into(),
            sender: "".into(),
            account: None,
            timeout_ms: 2_000,
            through: [].into(),
            gateway,
            mail: Default::default(),
            gets_updates: false,
            limits: Default::default(),
        };
        let provider = Provider { added: name.into(), revision: 1, fields };
        let entry = (ProviderId([name; 16]), Arc::new(provider));
        tokio::spawn(serve(listener, answers, asked.clone()));
        Self { entry, asked }
    }

    fn asked(&self) -> usize {
        *self.asked.lock().expect("unpoisoned")
    }
}

async fn serve(
    listener: TcpListener,
    answers: &[&str],
    asked: Arc<Mutex<usize>>,
) -> io::Result<()> {
    loop {
        let (mut stream, _) = listener.accept().await?;
        let mut request = Vec::new();
        while !request.ends_with(b"\r\n\r\n") {
            request.push(stream.read_u8().await?);
        }
        let number = {
            let mut asked = asked.lock().expect("unpoisoned");
            *asked += 1;
            *asked - 1
        };
        let answer = answers[number.min(answers.len() - 1)];
        let text = format!("HTTP/1.1 {answer}\r\nContent-Length: 0\r\n\r\n");
        stream.write_all(text.as_bytes()).await?;
    }
}

/// The object under test, and the directory with its key.
fn deliveries() -> (Deliveries, tempfile::TempDir) {
    let dir = tempfile::tempdir().expect("a directory");
    let keys = Keyring::create(dir.path(), &KeySource::File(dir.path().join("key")));
    (Deliveries::new(Arc::new(keys.expect("a key"))), dir)
}

fn message() -> Message {
    let (lost, reports) = (String::new(), String::new());
    let text = Zeroizing::new("123456".to_owned());
    Message::Text(Sms { number: "+493022730000".into(), text, lost, reports, valid_seconds: None })
}

#[tokio::test]
async fn a_provider_that_says_not_now_is_asked_again() {
    let answers = &["429 Too Many Requests\r\nRetry-After: 0", "503 Busy", "200 OK"];
    let gateway = HttpGateway::new(1, answers).await;
    let (deliveries, _dir) = deliveries();
    let carriers = [gateway.entry.clone()];
    let once = deliveries.send(&carriers, &message(), Duration::ZERO).await;
    let error = once.expect_err("it is busy");
    assert!(!error.is_unreachable(), "whoever keeps it busy would be let in: {error}");
    assert_eq!(gateway.asked(), 1);
    deliveries.send(&carriers, &message(), TIMEOUT).await.expect("it is taken in the end");
    assert_eq!(gateway.asked(), 3);
}

#[tokio::test]
async fn retry_after_zero_does_not_flood_the_provider() {
    let gateway = HttpGateway::new(1, &["429 Too Many Requests\r\nRetry-After: 0"]).await;
    let (deliveries, _dir) = deliveries();
    let carriers = [gateway.entry.clone()];
    let sent = deliveries.send(&carriers, &message(), Duration::from_secs(2)).await;
    sent.expect_err("it stays busy");
    assert!(gateway.asked() <= 2, "{} requests", gateway.asked());
}

#[tokio::test]
async fn a_provider_that_is_not_there_for_long_is_left_alone() {
    let gateway = HttpGateway::new(1, &["429 Too Many Requests\r\nRetry-After: 60"]).await;
    let (deliveries, _dir) = deliveries();
    let sent = deliveries.send(std::slice::from_ref(&gateway.entry), &message(), TIMEOUT).await;
    sent.expect_err("there is no time");
    assert_eq!(gateway.asked(), 1);
}

#[tokio::test]
async fn who_is_asked_first_follows_from_whose_doing_a_refusal_was() {
    for (answer, asked) in [
        ("400 Bad Request", 2),
        ("401 Unauthorized", 1),
        ("402 Payment Required", 1),
        ("429 Too Many Requests\r\nRetry-After: 60", 1),
    ] {
        let answers: &'static [&'static str] = Box::leak(Box::new([answer]));
        let [first, second] =
            [HttpGateway::new(1, answers).await, HttpGateway::new(2, &["200 OK"]).await];
        let (deliveries, _dir) = deliveries();
        let carriers = [first.entry.clone(), second.entry.clone()];
        for _ in 0..2 {
            deliveries.send(&carriers, &message(), TIMEOUT).await.expect("the second takes it");
        }
        assert_eq!((first.asked(), second.asked()), (asked, 2), "{answer}");
    }
}

#[tokio::test]
async fn what_may_have_been_taken_is_not_sent_again() {
    let [first, second] = [
        HttpGateway::new(1, &["500 Internal Server Error"]).await,
        HttpGateway::new(2, &["200 OK"]).await,
    ];
    let (deliveries, _dir) = deliveries();
    let carriers = [first.entry.clone(), second.entry.clone()];
    let sent = deliveries.send(&carriers, &message(), TIMEOUT).await.expect("perhaps");
    assert!(sent.is_some_and(|why| why.contains("500")));
    assert_eq!((first.asked(), second.asked()), (1, 0));
}

#[tokio::test]
async fn a_text_that_was_lost_goes_by_another_provider() {
    let gateways = [HttpGateway::new(1, &["200 OK"]).await, HttpGateway::new(2, &["200 OK"]).await];
    let (deliveries, _dir) = deliveries();
    let carriers = gateways.each_ref().map(|gateway| gateway.entry.clone());
    let sends = async |number: &str| {
        let Message::Text(text) = message() else { panic!("a text") };
        let message = Message::Text(Sms { number: number.into(), ..text });
        deliveries.send(&carriers, &message, TIMEOUT).await.expect("it is taken");
        gateways.each_ref().map(HttpGateway::asked)
    };
    let [jo, mo] = ["+493022730000", "+493022730001"];
    assert_eq!(sends(jo).await, [1, 0]);
    deliveries.note_lost_sms(&jo.into());
    assert_eq!(sends(jo).await, [1, 1]);
    assert_eq!(sends(mo).await, [2, 1], "that is nobody else's concern");
    deliveries.note_lost_sms(&jo.into());
    assert_eq!(sends(jo).await, [3, 1], "the second has lost it, too");
    let sent_by_another_node = "+493022730002";
    deliveries.note_lost_sms(&sent_by_another_node.into());
    assert_eq!(sends(sent_by_another_node).await, [3, 2]);
}
