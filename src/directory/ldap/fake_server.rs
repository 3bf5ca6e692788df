//! An LDAP server for tests. It fails as real ones do: late, not at all, or on some connections
//! only.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use watchword_base::ber::{BerReader, element, tag};
use watchword_core::directory::{LdapServer, Security};

use super::message;

const EQUALITY: u8 = 0xa3;

/// A request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum FakeRequest {
    /// A bind with this name.
    Bind(String),
    /// A search for this name.
    Search(String),
    /// A request that concerns no user.
    Root,
}

/// An answer.
pub(super) struct FakeAnswer {
    /// The delay.
    pub(super) after: Duration,
    /// Result code.
    pub(super) code: u8,
    /// Diagnostic message.
    pub(super) text: &'static str,
    /// Error of the password policy.
    pub(super) policy: Option<u8>,
}

/// An answer without delay.
pub(super) fn says(code: u8) -> Option<FakeAnswer> {
    Some(FakeAnswer { after: Duration::ZERO, code, text: "", policy: None })
}

/// The server. It runs as long as the test's runtime.
pub(super) struct FakeServer {
    pub(super) address: LdapServer,
    asked: Arc<Mutex<Vec<(usize, FakeRequest)>>>,
}

impl FakeServer {
    /// Starts a server. `answer` gets the number of the connection and the request. `None`: no
    /// answer.
    pub(super) async fn start(
        answer: impl Fn(usize, &FakeRequest) -> Option<FakeAnswer> + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let port = listener.local_addr().expect("an address").port();
        let (asked, answer) = (Arc::<Mutex<Vec<_>>>::default(), Arc::new(answer));
        let log = asked.clone();
        tokio::spawn(async move {
            for number in 0..usize::MAX {
                let (tcp, _) = listener.accept().await.expect("a connection");
                let (log, answer) = (log.clone(), answer.clone());
                tokio::spawn(async move {
                    let note = |asked: &FakeRequest| {
                        log.lock().expect("not poisoned").push((number, asked.clone()));
                        answer(number, asked)
                    };
                    serve(tcp, note).await;
                });
            }
        });
        let address = LdapServer { host: "127.0.0.1".into(), port, security: Security::None };
        Self { address, asked }
    }

    /// The names of all binds, in order.
    pub(super) fn binds(&self) -> Vec<String> {
        let asked = self.asked.lock().expect("not poisoned");
        let name = |asked: &FakeRequest| match asked {
            FakeRequest::Bind(name) => Some(name.clone()),
            FakeRequest::Search(_) | FakeRequest::Root => None,
        };
        asked.iter().filter_map(|(_, asked)| name(asked)).collect()
    }

    /// All requests, each with the number of its connection.
    pub(super) fn asked(&self) -> Vec<(usize, FakeRequest)> {
        self.asked.lock().expect("not poisoned").clone()
    }
}

async fn serve(mut tcp: TcpStream, answer: impl Fn(&FakeRequest) -> Option<FakeAnswer>) {
    let mut bytes = Vec::new();
    loop {
        while let Some(length) = message::length(&bytes).expect("LDAP") {
            let message: Vec<u8> = bytes.drain(..length).collect();
            let (id, asked) = read(&message);
            let Some(said) = answer(&asked) else { continue };
            tokio::time::sleep(said.after).await;
            if tcp.write_all(&reply(&id, &asked, &said)).await.is_err() {
                return;
            }
        }
        if tcp.read_buf(&mut bytes).await.unwrap_or(0) == 0 {
            return;
        }
    }
}

fn read(message: &[u8]) -> (Vec<u8>, FakeRequest) {
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("text");
    let mut body = BerReader(message).inside(tag::SEQUENCE).expect("a message");
    let id = body.take(0x02).expect("an id").to_vec();
    let asked = match body.peek().expect("an operation") {
        tag::BIND_REQUEST => {
            let mut bind = body.inside(tag::BIND_REQUEST).expect("a bind");
            bind.take(0x02).expect("a version");
            FakeRequest::Bind(text(bind.take(0x04).expect("a name")))
        }
        tag::SEARCH_REQUEST => {
            let mut search = body.inside(tag::SEARCH_REQUEST).expect("a search");
            for tag in [0x04, 0x0a, 0x0a, 0x02, 0x02, 0x01] {
                search.take(tag).expect("as RFC 4511 section 4.5.1 has it");
            }
            match search.inside(EQUALITY) {
                Some(mut filter) => {
                    filter.take(0x04).expect("an attribute");
                    FakeRequest::Search(text(filter.take(0x04).expect("a value")))
                }
                None => FakeRequest::Root,
            }
        }
        // An unbind, or "Who am I?".
        _ => FakeRequest::Root,
    };
    (id, asked)
}

fn reply(id: &[u8], asked: &FakeRequest, said: &FakeAnswer) -> Vec<u8> {
    let message =
        |parts: &[Vec<u8>]| element(tag::SEQUENCE, &[element(0x02, id), parts.concat()].concat());
    let result =
        [element(0x0a, &[said.code]), element(0x04, b""), element(0x04, said.text.as_bytes())];
    let policy = said.policy.map(|error| {
        let value = element(tag::SEQUENCE, &element(tag::POLICY_ERROR, &[error]));
        let control = [element(0x04, b"1.3.6.1.4.1.42.2.27.8.5.1"), element(0x04, &value)];
        element(0xa0, &element(tag::SEQUENCE, &control.concat()))
    });
    match asked {
        FakeRequest::Bind(_) => {
            message(&[element(0x61, &result.concat()), policy.unwrap_or_default()])
        }
        FakeRequest::Search(name) => {
            let entry = format!("uid={name},dc=example");
            let entry = [element(0x04, entry.as_bytes()), element(tag::SEQUENCE, b"")].concat();
            let done = message(&[element(0x65, &result.concat())]);
            let found = if said.code == 0 { message(&[element(0x64, &entry)]) } else { Vec::new() };
            [found, done].concat()
        }
        FakeRequest::Root => message(&[element(0x65, &result.concat())]),
    }
}
