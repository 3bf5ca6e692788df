//! Tests calls through a PBX that answers as each test requires.

use std::cell::Cell;

use watchword_core::user::device::{Contact, Phone};

use super::sdp::SessionDescription;
use super::*;
use crate::failover::{Carrier, Sender};
use crate::message::AnyCarrier;

const NUMBER: &str = "+493022730000";
/// After this time, a test has failed.
const DEADLINE: Duration = Duration::from_secs(10);

/// A PBX, and the phone behind it.
struct Exchange {
    socket: UdpSocket,
    media: UdpSocket,
    asked: Cell<u32>,
}

/// A message that the PBX has received.
struct Said {
    text: String,
    from: SocketAddr,
}

impl Said {
    fn header(&self, name: &str) -> &str {
        let mut lines = self.text.lines().take_while(|line| !line.is_empty());
        let value = lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
        value.unwrap_or_else(|| panic!("{name} in {}", self.text))
    }

    fn session(&self) -> SessionDescription {
        let (_, body) = self.text.split_once("\r\n\r\n").expect("a body");
        sdp::answer(body.as_bytes()).unwrap_or_else(|| panic!("a session in {}", self.text))
    }
}

async fn port() -> UdpSocket {
    UdpSocket::bind("127.0.0.1:0").await.expect("a port")
}

impl Exchange {
    async fn new() -> Self {
        Self { socket: port().await, media: port().await, asked: Cell::new(0) }
    }

    fn address(&self) -> SocketAddr {
        self.socket.local_addr().expect("an address")
    }

    /// Creates a client of the PBX.
    fn carrier(&self, registers: bool) -> SipCarrier {
        let account = Some(("4711".into(), Zeroizing::new("secret".to_owned())));
        let address = ("127.0.0.1".into(), self.address().port());
        SipCarrier::new(address, registers, account, "".into(), Duration::from_millis(500))
    }

    /// Waits for the next message with this beginning. All others are repetitions of older ones.
    async fn hears(&self, beginning: &str) -> Said {
        let hearing = async {
            loop {
                let mut bytes = [0; 4_096];
                let (length, from) = self.socket.recv_from(&mut bytes).await.expect("something");
                let text = String::from_utf8_lossy(&bytes[..length]).into_owned();
                if text.starts_with(beginning) {
                    return Said { text, from };
                }
            }
        };
        timeout(DEADLINE, hearing).await.unwrap_or_else(|_| panic!("{beginning} never comes"))
    }

    async fn answers(&self, to: &Said, status: &str, more: &str, body: &str) {
        let same =
            ["Via", "From", "Call-ID", "CSeq"].map(|name| format!("{name}: {}", to.header(name)));
        let text = format!(
            "SIP/2.0 {status}\r\n{}\r\nTo: {};tag=callee\r\n{more}Content-Length: {}\r\n\r\n{body}",
            same.join("\r\n"),
            to.header("To"),
            body.len()
        );
        self.socket.send_to(text.as_bytes(), to.from).await.expect("sent");
    }

    /// Answers a call, and returns its invitation.
    async fn takes_call(&self) -> Said {
        let invited = self.hears("INVITE").await;
        let contact = format!("Contact: <sip:callee@{}>\r\n", self.address());
        self.answers(&invited, "200 OK", &contact, &offer_of(&self.media)).await;
        self.hears("ACK").await;
        invited
    }

    /// Sends a request in the call that began with `invited`, and returns the answer.
    async fn asks(&self, invited: &Said, method: &str, body: &str) -> Said {
        let number = self.asked.replace(self.asked.get() + 1) + 1;
        let text = |method: &str, body: &str| {
            format!(
                "{method} sip:watchword@{} SIP/2.0\r\nVia: SIP/2.0/UDP {};branch=z9hG4bK{method}{number}\r\n\
                 From: {};tag=callee\r\nTo: {}\r\nCall-ID: {}\r\nCSeq: {number} {method}\r\nMax-Forwards: 70\r\n\
                 Contact: <sip:callee@{}>\r\nContent-Type: application/sdp\r\nContent-Length: {}\r\n\r\n{body}",
                invited.from,
                self.address(),
                invited.header("To"),
                invited.header("From"),
                invited.header("Call-ID"),
                self.address(),
                body.len()
            )
        };
        self.socket.send_to(text(method, body).as_bytes(), invited.from).await.expect("sent");
        let answer = self.hears("SIP/2.0").await;
        if method == "INVITE" {
            self.socket.send_to(text("ACK", "").as_bytes(), invited.from).await.expect("sent");
        }
        answer
    }
}

fn offer_of(media: &UdpSocket) -> String {
    sdp::offer(media.local_addr().expect("an address"), 0)
}

/// Presses `#` again and again.
async fn presses(media: &UdpSocket, at: SocketAddr) {
    let key = [0x80, 0x80 | 101, 0, 1, 0, 0, 0, 7, 1, 2, 3, 4, 11, 0x8a, 0, 160];
    let mut turn = tokio::time::interval(Duration::from_millis(20));
    loop {
        turn.tick().await;
        media.send_to(&key, at).await.expect("sent");
    }
}

#[tokio::test]
async fn keys_are_heard_from_where_the_exchange_moves_the_call() {
    let (exchange, elsewhere) = (Exchange::new().await, port().await);
    let carrier = exchange.carrier(false);
    let (call, invited) = tokio::join!(carrier.call(NUMBER), exchange.takes_call());
    let mut call = call.expect("it is answered");
    for method in ["OPTIONS", "INFO", "UPDATE"] {
        let answer = exchange.asks(&invited, method, "").await;
        assert!(answer.text.starts_with("SIP/2.0 200 "), "{method}: {}", answer.text);
    }
    let answer = exchange.asks(&invited, "INVITE", "v=0\r\nm=audio 4000 RTP/AVP 9\r\n").await;
    assert!(answer.text.starts_with("SIP/2.0 488 "), "{}", answer.text);
    let answer = exchange.asks(&invited, "INVITE", &offer_of(&elsewhere)).await;
    assert!(answer.text.starts_with("SIP/2.0 200 "), "{}", answer.text);
    let heard_at = answer.session().address;
    assert_eq!(heard_at, invited.session().address);
    let heard = tokio::select! {
        heard = call.ask(Sound::default(), DEADLINE) => heard,
        () = presses(&elsewhere, heard_at) => CallEvent::Nothing,
    };
    assert_eq!(heard, CallEvent::Keys(Zeroizing::default()));
    let ((), bye) = tokio::join!(call.finish(Sound::default()), async {
        let bye = exchange.hears("BYE").await;
        exchange.answers(&bye, "200 OK", "", "").await;
        bye
    });
    assert_eq!(bye.header("Call-ID"), invited.header("Call-ID"));
}

#[tokio::test]
async fn calls_share_one_registration_which_is_given_back() {
    let exchange = Exchange::new().await;
    let carrier = exchange.carrier(true);
    let registers = async || {
        let registered = exchange.hears("REGISTER").await;
        exchange.answers(&registered, "200 OK", "", "").await;
        (registered.header("Contact").to_owned(), registered.header("Expires").to_owned())
    };
    let takes = async || {
        let registered = registers().await;
        exchange.takes_call().await;
        registered
    };
    let (first, (contact, seconds)) = tokio::join!(carrier.call(NUMBER), takes());
    assert_eq!(seconds, "120");
    let (second, (same, _)) = tokio::join!(carrier.call(NUMBER), takes());
    assert_eq!(same, contact);
    // A dropped call ends, too.
    drop(first.expect("it is answered"));
    let bye = exchange.hears("BYE").await;
    exchange.answers(&bye, "200 OK", "", "").await;
    drop(second.expect("it is answered"));
    assert_eq!(registers().await, (contact, "0".to_owned()));
}

#[tokio::test]
async fn a_silent_address_does_not_hide_the_next() {
    let (silent, exchange) = (port().await, Exchange::new().await);
    let carrier = exchange.carrier(false);
    let addresses = vec![silent.local_addr().expect("an address"), exchange.address()];
    let call = carrier.call_by_any(addresses.clone(), NUMBER);
    let (call, _) = tokio::join!(call, exchange.takes_call());
    call.expect("it is answered");
    assert_eq!(*carrier.answering.lock().expect("unpoisoned"), Some(exchange.address()));
}

#[tokio::test]
async fn a_call_goes_where_the_exchange_sends_it() {
    let (exchange, other) = (Exchange::new().await, Exchange::new().await);
    let carrier = exchange.carrier(false);
    let moves = async {
        let invited = exchange.hears("INVITE").await;
        let contact = format!("Contact: <sip:12@{}>\r\n", other.address());
        exchange.answers(&invited, "302 Moved Temporarily", &contact, "").await;
        exchange.hears("ACK").await;
        other.takes_call().await
    };
    let (call, invited) = tokio::join!(carrier.call(NUMBER), moves);
    call.expect("it is answered");
    assert!(invited.text.starts_with("INVITE sip:12@"), "{}", invited.text);
}

#[tokio::test]
async fn an_exchange_need_not_say_that_it_rings() {
    let exchange = Exchange::new().await;
    let mut carrier = exchange.carrier(false);
    carrier.ringing = Duration::from_millis(50);
    let timeout = carrier.timeout;
    let carrier = Carrier::new(Sender::Here(AnyCarrier::Sip(carrier)), timeout);
    let phone = Phone { number: NUMBER.into(), extension: "".into(), contact: Contact::Call };
    let tries = async {
        let invited = exchange.hears("INVITE").await;
        exchange.answers(&invited, "100 Trying", "", "").await;
        exchange.hears("CANCEL").await
    };
    let (called, _) = tokio::join!(carrier.call("pbx", &phone, ""), tries);
    assert!(matches!(called, Err(CallError::Unanswered)), "the user was not there");
    assert!(carrier.is_due(), "that is nobody else's concern");
}
