//! An application's connection to the LDAP front of a node.

use std::io;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use turmoil::net::TcpStream;
use watchword_base::ber::{BerReader, Header, element, integer, tag};

use crate::environment::host::{Host, LDAP};

/// The result code of an accepted bind.
pub const SUCCESS: u32 = 0;
/// The result code of a refused bind.
pub const INVALID_CREDENTIALS: u32 = 49;
/// The result code of a node that cannot decide.
pub const UNAVAILABLE: u32 = 52;

/// A connection without TLS.
pub struct Connection {
    stream: TcpStream,
    message_id: u32,
}

impl Connection {
    /// Connects to the node on `host`.
    ///
    /// # Errors
    /// When no node listens there.
    pub async fn open(host: &Host) -> io::Result<Self> {
        let stream = TcpStream::connect((host.name.as_str(), LDAP)).await?;
        Ok(Self { stream, message_id: 0 })
    }

    /// Makes a simple bind, and returns its result code.
    ///
    /// # Errors
    /// When the node ends the connection instead.
    pub async fn bind(&mut self, name: &str, password: &str) -> io::Result<u32> {
        self.message_id += 1;
        let bind = [
            integer(tag::INTEGER, 3),
            element(tag::OCTET_STRING, name.as_bytes()),
            element(tag::SIMPLE, password.as_bytes()),
        ];
        let message =
            [integer(tag::INTEGER, self.message_id), element(tag::BIND_REQUEST, &bind.concat())];
        self.stream.write_all(&element(tag::SEQUENCE, &message.concat())).await?;
        let answer = self.receive().await?;
        self.result_code(&answer).ok_or_else(|| io::Error::other("no answer to the bind"))
    }

    async fn receive(&mut self) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        loop {
            let header = Header::read(&bytes).map_err(io::Error::other)?;
            if header.is_some_and(|header| bytes.len() >= header.element_bytes()) {
                return Ok(bytes);
            }
            if self.stream.read_buf(&mut bytes).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }

    fn result_code(&self, answer: &[u8]) -> Option<u32> {
        let mut message = BerReader(answer).inside(tag::SEQUENCE)?;
        message.number(tag::INTEGER).filter(|id| *id == self.message_id)?;
        message.inside(tag::BIND_RESPONSE)?.number(tag::ENUMERATED)
    }
}
