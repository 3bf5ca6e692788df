//! The PROXY protocol over TCP.

use std::io::{self, IoSlice};
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpStream};

use super::header::{self, Header};
use super::{Balancers, HeaderFault};
use crate::accept_loop::Listener;
use crate::log_throttle;

/// How long a header may take. A balancer sends it at once, but it may be lost on its way.
const HEADER_TIMEOUT: Duration = Duration::from_secs(5);
/// Connections of balancers whose headers have not arrived yet.
const WAITING_MAX: usize = 1_024;

/// A listener that returns each connection with its real source. So limits count that one.
pub struct BalancedListener<L = TcpListener> {
    listener: L,
    balancers: Balancers,
    /// Each reads a header, so that a slow one holds up no other connection.
    waiting: FuturesUnordered<BoxFuture<'static, Option<(Connection, SocketAddr)>>>,
}

impl<L> BalancedListener<L> {
    /// `listener`, behind `balancers`. There may be none.
    pub fn new(listener: L, balancers: Balancers) -> Self {
        Self { listener, balancers, waiting: FuturesUnordered::new() }
    }
}

impl<L: Listener<Stream = TcpStream>> Listener for BalancedListener<L> {
    type Stream = Connection;

    async fn accept(&mut self) -> io::Result<(Connection, SocketAddr)> {
        loop {
            let (stream, peer) = tokio::select! {
                accepted = self.listener.accept() => accepted?,
                Some(opened) = self.waiting.next() => match opened {
                    Some(opened) => return Ok(opened),
                    None => continue,
                },
            };
            let balancers = self.balancers.clone();
            if !balancers.contains(peer.ip()) {
                let unlisted = Some((balancers, peer.ip()));
                return Ok((Connection { unlisted, ..stream.into() }, peer));
            }
            if self.waiting.len() < WAITING_MAX {
                self.waiting.push(Box::pin(open(stream, peer, balancers)));
            } else {
                log_throttle::once_a_second("proxy_protocol_waiting", |suppressed| {
                    tracing::warn!(%peer, suppressed, "too many connections wait for their PROXY protocol header");
                });
            }
        }
    }
}

/// Reads the header of a balancer's connection. `None` if the connection must not be served.
async fn open(
    mut stream: TcpStream,
    peer: SocketAddr,
    balancers: Balancers,
) -> Option<(Connection, SocketAddr)> {
    let read = tokio::time::timeout(HEADER_TIMEOUT, read_source(&mut stream)).await;
    match read.unwrap_or(Err(Some(HeaderFault::Missing))) {
        Ok(source) => {
            let balancer = Some(peer.ip().to_canonical());
            let connection =
                Connection { stream, hides_sender: source.is_none(), balancer, unlisted: None };
            Some((connection, source.unwrap_or(peer)))
        }
        Err(fault) => {
            balancers.report(peer.ip(), fault?);
            None
        }
    }
}

/// Takes the header, and not a byte more. The error is `None` if the balancer has left without a
/// word, as a health check does.
async fn read_source(stream: &mut TcpStream) -> Result<Option<SocketAddr>, Option<HeaderFault>> {
    let mut bytes = Vec::new();
    loop {
        let more = match header::read(&bytes).map_err(Some)? {
            Header::Whole { source, .. } => return Ok(source),
            Header::Incomplete(more) => more,
        };
        let taken = (&mut *stream).take(more as u64).read_buf(&mut bytes).await;
        if matches!(taken, Ok(0) | Err(_)) {
            return Err((!bytes.is_empty()).then_some(HeaderFault::Malformed));
        }
    }
}

/// A connection without its header.
pub struct Connection {
    stream: TcpStream,
    hides_sender: bool,
    balancer: Option<IpAddr>,
    /// The peer, if it is no balancer, until its first bytes are read. If these are a header, the
    /// administrator must hear that, and not that some handshake has failed.
    unlisted: Option<(Balancers, IpAddr)>,
}

impl Connection {
    /// Whether it comes from a balancer that has named nobody. Its source is then the balancer.
    pub fn hides_sender(&self) -> bool {
        self.hides_sender
    }

    /// The load balancer that has made it.
    pub fn balancer(&self) -> Option<IpAddr> {
        self.balancer
    }

    /// The address of this host that it was made to.
    pub fn destination(&self) -> Option<IpAddr> {
        self.stream.local_addr().ok().map(|address| address.ip())
    }

    /// Waits until the other end sends or leaves. True if it leaves, as a health check does.
    pub async fn ends_unused(&self) -> bool {
        matches!(self.stream.peek(&mut [0]).await, Ok(0) | Err(_))
    }
}

/// A connection at a port that knows nothing of balancers.
impl From<TcpStream> for Connection {
    fn from(stream: TcpStream) -> Self {
        Self { stream, hides_sender: false, balancer: None, unlisted: None }
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(cx, buffer))?;
        if let Some((balancers, peer)) = self.unlisted.take()
            && buffer.filled().get(before..).is_some_and(header::has_signature)
        {
            balancers.report(peer, HeaderFault::Unlisted);
            buffer.set_filled(before);
            return Poll::Ready(Err(io::Error::other("unexpected PROXY protocol header")));
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, parts)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::Receiver;

    use tokio::io::AsyncWriteExt;

    use super::*;
    use crate::balancer::tests::balancers;

    const NAMED: &[u8] = b"PROXY TCP4 192.0.2.7 10.0.0.10 4711 636\r\nhello";

    async fn listen(listed: &str) -> (BalancedListener, SocketAddr, Receiver<HeaderFault>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let (address, (balancers, faults)) = (listener.local_addr(), balancers(listed));
        (BalancedListener::new(listener, balancers), address.expect("bound"), faults)
    }

    async fn send(to: SocketAddr, bytes: &[u8]) -> TcpStream {
        let mut stream = TcpStream::connect(to).await.expect("it listens");
        stream.write_all(bytes).await.expect("it is open");
        stream
    }

    #[tokio::test]
    async fn a_connection_has_the_named_source_and_waits_for_no_other() {
        let (mut listener, address, faults) = listen("127.0.0.1").await;
        let mut slow = send(address, b"PROXY UNK").await;
        drop(send(address, b"").await);
        drop(send(address, NAMED).await);
        let (mut connection, source) = listener.accept().await.expect("a connection");
        assert_eq!((&*source.to_string(), connection.hides_sender()), ("192.0.2.7:4711", false));
        let mut payload = String::new();
        connection.read_to_string(&mut payload).await.expect("it is read");
        assert_eq!(payload, "hello");

        slow.write_all(b"NOWN\r\n").await.expect("it is open");
        let (connection, source) = listener.accept().await.expect("a connection");
        assert_eq!((source, connection.hides_sender()), (slow.local_addr().expect("bound"), true));
        drop(slow);
        assert!(connection.ends_unused().await);
        assert_eq!(faults.try_iter().next(), None, "a health check is no fault");
    }

    #[tokio::test]
    async fn a_listed_balancer_must_send_a_header() {
        let (mut listener, address, faults) = listen("127.0.0.1").await;
        for (bytes, fault) in
            [(&b"\x30\x0c"[..], HeaderFault::Missing), (b"PROXY ?\r\n", HeaderFault::Malformed)]
        {
            let mut stream = send(address, bytes).await;
            tokio::select! {
                _ = listener.accept() => panic!("it is served"),
                closed = stream.read_u8() => assert!(closed.is_err()),
            }
            assert_eq!(faults.try_recv(), Ok(fault));
        }
    }

    #[tokio::test]
    async fn a_header_from_another_address_ends_its_connection() {
        let (mut listener, address, faults) = listen("10.0.0.5").await;
        for (bytes, fault) in [(&b"hello"[..], None), (NAMED, Some(HeaderFault::Unlisted))] {
            drop(send(address, bytes).await);
            let (mut connection, source) = listener.accept().await.expect("a connection");
            assert_eq!(source.ip(), address.ip());
            assert_eq!(connection.read(&mut [0; 64]).await.is_err(), fault.is_some());
            assert_eq!(faults.try_recv().ok(), fault);
        }
    }
}
