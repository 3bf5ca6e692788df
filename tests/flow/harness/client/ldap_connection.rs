//! A connection to the LDAP front, on which a test can send anything.

use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use turmoil::net::TcpStream;
use watchword_sim::environment::host::LDAP;

use crate::harness::ldap_message::{Response, bind, message, who_am_i};
use crate::harness::scene::Scene;

/// After this much simulated time without a byte, a test fails.
const SILENCE_MAX: Duration = Duration::from_secs(40);

/// A connection from the test's own host.
pub(crate) struct LdapConnection {
    stream: TcpStream,
    unread: Vec<u8>,
    last_id: u32,
}

impl Scene {
    /// Connects to this node's LDAP port.
    pub(crate) async fn connect_ldap(&self) -> LdapConnection {
        let stream = TcpStream::connect((self.host().name.as_str(), LDAP)).await;
        LdapConnection { stream: stream.expect("it listens"), unread: Vec::new(), last_id: 0 }
    }
}

impl LdapConnection {
    /// The address from which it comes.
    pub(crate) fn address() -> String {
        turmoil::lookup("test").to_string()
    }

    /// Sends these bytes.
    pub(crate) async fn send(&mut self, bytes: &[u8]) {
        self.stream.write_all(bytes).await.expect("sent");
    }

    /// Returns the next response. `None`: the node has closed the connection.
    pub(crate) async fn receive(&mut self) -> Option<Response> {
        loop {
            if let Some(response) = Response::take(&mut self.unread) {
                return Some(response);
            }
            let read = tokio::time::timeout(SILENCE_MAX, self.stream.read_buf(&mut self.unread));
            read.await.expect("an answer, or the end").ok().filter(|count| *count > 0)?;
        }
    }

    /// Sends an operation. Returns the code of its result, and the text of all its responses.
    pub(crate) async fn ask(&mut self, operation: &[u8]) -> (u32, String) {
        self.last_id += 1;
        self.send(&message(self.last_id, operation)).await;
        let mut text = String::new();
        loop {
            let response = self.receive().await.expect("a response");
            assert_eq!(response.id, self.last_id, "{response:?}");
            text += &response.text;
            if let Some(code) = response.code {
                return (code, text);
            }
        }
    }

    /// Makes a simple bind, and returns its result code.
    pub(crate) async fn bind(&mut self, name: &str, typed: &str) -> u32 {
        self.ask(&bind(name, typed)).await.0
    }

    /// Returns the name with which it is bound.
    pub(crate) async fn identity(&mut self) -> Option<String> {
        let (code, text) = self.ask(&who_am_i()).await;
        assert_eq!(code, 0, "{text}");
        text.split_once("dn:").map(|(_, dn)| dn.to_owned())
    }

    /// Expects a Notice of Disconnection with this code and these words, and then the end.
    pub(crate) async fn assert_closed(mut self, code: u32, words: &str) {
        let notice = self.receive().await.expect("a notice");
        let is_expected =
            (notice.id, notice.code) == (0, Some(code)) && notice.text.contains(words);
        assert!(is_expected, "{notice:?}");
        assert!(self.receive().await.is_none());
    }
}
