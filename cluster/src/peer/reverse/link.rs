//! What two members say on a connection before it is used for calls.
//!
//! They say it in TLS, so each knows the other. The last word is [`Signal::Ready`]. After it, both
//! drop this TLS, and the side that has received it speaks first. So neither can have read bytes of
//! the next handshake too early.

use std::io;

use openraft::type_config::TypeConfigExt;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_rustls::TlsStream;

use crate::peer::listener::{Door, HANDSHAKE};
use crate::peer::socket::BoxedStream;
use crate::raft_types::{NodeId, TypeConfig};

/// Tells such a connection from one for calls, in the handshake.
pub(crate) const ALPN: &[u8] = b"watchword-reverse/1";

/// The first message, from the side that has connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Request {
    /// The process `instance` offers this connection.
    Offer { instance: u64 },
    /// It asks for a connection to another member.
    Relay { to: NodeId },
    /// It asks which member leads.
    Leader,
}

const OFFER: u8 = b'O';
const RELAY: u8 = b'R';
const LEADER: u8 = b'L';

/// Each later message. It is one byte, so a read that is cancelled loses nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Signal {
    /// The node that offers asks whether the connection is alive.
    Ping = 1,
    /// It is.
    Pong,
    /// The voter does not reach the node, and keeps the offer.
    Parked,
    /// The voter reaches the node at its address.
    Needless,
    /// The voter knows another process that runs as that node.
    Duplicate,
    /// The voter needs the connection now.
    Take,
    /// The other side can begin its handshake.
    Ready,
}

impl Signal {
    const ALL: [Self; 7] = [
        Self::Ping,
        Self::Pong,
        Self::Parked,
        Self::Needless,
        Self::Duplicate,
        Self::Take,
        Self::Ready,
    ];

    /// The error for this signal where it makes no sense.
    pub(super) fn unexpected(self) -> io::Error {
        io::Error::new(io::ErrorKind::InvalidData, format!("unexpected signal {self:?}"))
    }
}

impl Door {
    /// Connects to the member `node` at `address`.
    pub(super) async fn link_to(&self, node: NodeId, address: &str) -> io::Result<Link> {
        let timeout = self.cluster.timeouts().to_connect();
        let stream = TypeConfig::timeout(timeout, self.transport.dial(address)).await;
        let handshake = self.transport.secure_link(stream.map_err(timed_out)??, node);
        TypeConfig::timeout(HANDSHAKE, handshake).await.map_err(timed_out)?
    }
}

/// A connection between two members that is not used for calls yet.
pub(crate) struct Link(Box<TlsStream<BoxedStream>>);

impl Link {
    /// Wraps a connection whose handshake has agreed on [`ALPN`].
    pub(crate) fn new(stream: impl Into<TlsStream<BoxedStream>>) -> Self {
        Self(Box::new(stream.into()))
    }

    pub(super) async fn ask(&mut self, request: Request) -> io::Result<()> {
        let (kind, value) = match request {
            Request::Offer { instance } => (OFFER, instance),
            Request::Relay { to } => (RELAY, to),
            Request::Leader => (LEADER, 0),
        };
        self.write(&[&[kind][..], &value.to_be_bytes()].concat()).await
    }

    pub(super) async fn request(&mut self) -> io::Result<Request> {
        match (self.0.read_u8().await?, self.0.read_u64().await?) {
            (OFFER, instance) => Ok(Request::Offer { instance }),
            (RELAY, to) => Ok(Request::Relay { to }),
            (LEADER, _) => Ok(Request::Leader),
            (other, _) => Err(unknown(other)),
        }
    }

    pub(super) async fn send(&mut self, signal: Signal) -> io::Result<()> {
        self.write(&[signal as u8]).await
    }

    pub(super) async fn receive(&mut self) -> io::Result<Signal> {
        let byte = self.0.read_u8().await?;
        Signal::ALL.into_iter().find(|signal| *signal as u8 == byte).ok_or_else(|| unknown(byte))
    }

    /// Sends the id and the address of a member.
    pub(super) async fn send_member(&mut self, id: NodeId, address: &str) -> io::Result<()> {
        let length = u16::try_from(address.len()).map_err(io::Error::other)?;
        self.write(&[&id.to_be_bytes()[..], &length.to_be_bytes(), address.as_bytes()].concat())
            .await
    }

    pub(super) async fn receive_member(&mut self) -> io::Result<(NodeId, String)> {
        let id = self.0.read_u64().await?;
        let mut address = vec![0; self.0.read_u16().await?.into()];
        self.0.read_exact(&mut address).await?;
        Ok((id, String::from_utf8(address).map_err(io::Error::other)?))
    }

    /// Says [`Signal::Ready`], and returns the bare connection.
    pub(super) async fn release(mut self) -> io::Result<BoxedStream> {
        self.send(Signal::Ready).await?;
        Ok(self.into_bare())
    }

    /// Waits for [`Signal::Ready`], and returns the bare connection.
    pub(super) async fn released(mut self) -> io::Result<BoxedStream> {
        loop {
            match self.receive().await? {
                Signal::Ready => return Ok(self.into_bare()),
                // It has crossed our last message. An answer would arrive after the end of TLS.
                Signal::Ping => {}
                other => return Err(other.unexpected()),
            }
        }
    }

    fn into_bare(self) -> BoxedStream {
        match *self.0 {
            TlsStream::Client(stream) => stream.into_inner().0,
            TlsStream::Server(stream) => stream.into_inner().0,
        }
    }

    async fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all(bytes).await?;
        self.0.flush().await
    }
}

fn unknown(byte: u8) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("unknown message {byte}"))
}

/// The error for a time-out that has passed.
pub(super) fn timed_out<T>(_: T) -> io::Error {
    io::ErrorKind::TimedOut.into()
}
