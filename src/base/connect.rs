//! Connections to and from other servers: over TCP, or over what a simulation puts in its place.

use std::io;
use std::net::{Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use socket2::{Domain, Protocol, SockRef, Socket, TcpKeepalive, Type};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream, lookup_host};

/// After this much silence, the node checks that the other end is still there. This also keeps a
/// firewall from forgetting the connection.
const KEEP_ALIVE: Duration = Duration::from_secs(60);

/// How long one address of a name may be silent before the node also tries the next (RFC 8305
/// section 5).
const HEAD_START: Duration = Duration::from_millis(250);

/// Connections that wait in the kernel until they are accepted.
const BACKLOG: i32 = 1_024;

/// A connection, in both directions.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Any kind of connection.
pub type Wire = Box<dyn Stream>;

/// Connects to a host, a name or an address without brackets, and a port.
pub type Dial = Arc<dyn Fn(Arc<str>, u16) -> BoxFuture<'static, io::Result<Wire>> + Send + Sync>;

/// Opens connections over TCP.
pub fn over_tcp() -> Dial {
    Arc::new(|host, port| {
        Box::pin(async move { Ok(Box::new(connect(&host, port).await?) as Wire) })
    })
}

/// Whether `address` is a host and a port, written as `HOST:PORT`. Around an IPv6 address, brackets
/// are usual, but not needed.
pub fn is_address(address: &str) -> bool {
    let Some((host, port)) = address.rsplit_once(':') else { return false };
    let host = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
    let is_foreign = |c: char| c.is_whitespace() || "/:[]@".contains(c);
    let is_host =
        !host.is_empty() && !host.contains(is_foreign) || host.parse::<Ipv6Addr>().is_ok();
    is_host && port.parse::<u16>().is_ok_and(|port| port != 0)
}

/// Connects over TCP to whichever address of `host` answers first.
///
/// # Errors
/// When none does.
pub async fn connect(host: &str, port: u16) -> io::Result<TcpStream> {
    let addresses = lookup_host((host, port)).await?;
    let tcp = first(addresses.map(TcpStream::connect)).await?;
    prepare(&tcp)?;
    Ok(tcp)
}

/// Returns the first of `attempts` that succeeds. Each one starts when the one before has failed,
/// or has had its head start.
async fn first<T>(
    attempts: impl Iterator<Item = impl Future<Output = io::Result<T>>>,
) -> io::Result<T> {
    let (mut waiting, mut begun) = (attempts.peekable(), FuturesUnordered::new());
    let mut failure =
        io::Error::new(io::ErrorKind::NotFound, "the hostname did not resolve to an IP address");
    loop {
        begun.extend(waiting.next());
        let is_last = waiting.peek().is_none();
        tokio::select! {
            ended = begun.next() => match ended {
                Some(Ok(connected)) => return Ok(connected),
                Some(Err(error)) => failure = error,
                None => return Err(failure),
            },
            () = tokio::time::sleep(HEAD_START), if !is_last => {}
        }
    }
}

/// Prepares a connection for messages: sends each one at once, and notices when the other end has
/// vanished.
///
/// # Errors
/// When the connection has ended already.
pub fn prepare(tcp: &TcpStream) -> io::Result<()> {
    tcp.set_nodelay(true)?;
    SockRef::from(tcp).set_tcp_keepalive(&keep_alive())
}

/// Listens for connections that stay open for long. They inherit the listener's keep-alive, and so
/// notice when the other end has vanished.
///
/// # Errors
/// When the address cannot be bound.
pub fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    if address.is_ipv6() {
        // One socket for each family, as for datagrams.
        socket.set_only_v6(true)?;
    }
    socket.set_reuse_address(true)?;
    socket.set_tcp_keepalive(&keep_alive())?;
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    socket.listen(BACKLOG)?;
    TcpListener::from_std(socket.into())
}

fn keep_alive() -> TcpKeepalive {
    TcpKeepalive::new().with_time(KEEP_ALIVE).with_interval(KEEP_ALIVE / 6)
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use tokio::net::TcpSocket;

    use super::*;

    #[test]
    fn an_address_is_a_host_and_a_port() {
        for right in [
            "node1:7400",
            "node1.example.org:7400",
            "192.0.2.7:7400",
            "[2001:db8::7]:7400",
            "2001:db8::7:7400",
        ] {
            assert!(is_address(right), "{right}");
        }
        for wrong in [
            "",
            "node1",
            ":7400",
            "node1:",
            "node1:0",
            "node1:70000",
            "node1:http",
            "[]:7400",
            "https://node1:7400",
            "node1/x:7400",
            "node1:1:2",
            "node 1:7400",
            "::1",
        ] {
            assert!(!is_address(wrong), "{wrong}");
        }
    }

    #[tokio::test]
    async fn an_accepted_connection_is_kept_alive() {
        let listener = listen(([127, 0, 0, 1], 0).into()).expect("a port");
        let _other = TcpStream::connect(listener.local_addr().expect("an address")).await;
        let (accepted, _) = listener.accept().await.expect("a connection");
        assert!(SockRef::from(&accepted).keepalive().expect("an option"));
    }

    /// A port whose queue is full. Like an address that does not exist, it never answers.
    async fn dead() -> (SocketAddr, impl Sized) {
        let socket = TcpSocket::new_v4().expect("a socket");
        socket.bind(([127, 0, 0, 1], 0).into()).expect("a port");
        let listener = socket.listen(1).expect("listens");
        let address = listener.local_addr().expect("an address");
        let mut queued = Vec::new();
        while let Ok(Ok(tcp)) = tokio::time::timeout(HEAD_START, TcpStream::connect(address)).await
        {
            queued.push(tcp);
        }
        (address, (listener, queued))
    }

    #[tokio::test]
    async fn an_address_that_does_not_answer_does_not_hide_the_next() {
        let (dead, _queue) = dead().await;
        let reserved = crate::port_reservation::ReservedPort::any().expect("a port");
        let closed = reserved.address();
        let alive = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let alive = alive.local_addr().expect("an address");
        let connected = first([dead, closed, alive].into_iter().map(TcpStream::connect)).await;
        let connected = connected.expect("the last");
        assert_eq!(connected.peer_addr().expect("connected"), alive);
        assert!(first([closed].into_iter().map(TcpStream::connect)).await.is_err());
        assert!(first([].into_iter().map(TcpStream::connect::<SocketAddr>)).await.is_err());
    }

    #[tokio::test]
    async fn an_address_that_is_dead_or_closed_does_not_hide_the_next() {
        let closed = || Err(io::Error::from(io::ErrorKind::ConnectionRefused));
        let attempts: [BoxFuture<'_, io::Result<u8>>; 3] =
            [Box::pin(pending()), Box::pin(ready(closed())), Box::pin(ready(Ok(3)))];
        assert_eq!(first(attempts.into_iter()).await.expect("the third answers"), 3);
        let none = first([ready(closed()), ready(closed())].into_iter()).await;
        let none: io::Result<u8> = none;
        assert_eq!(none.expect_err("all are closed").kind(), io::ErrorKind::ConnectionRefused);
    }
}
