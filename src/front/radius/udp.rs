//! RADIUS over UDP: receives datagrams, and sends each reply from the address that was asked.
//!
//! A node may listen on all addresses of its host. By default, the system chooses the source
//! address of each answer. But a client accepts an answer only from the address that it has asked
//! (RFC 1122 section 3.3.4.2). So the socket reads for each datagram which address the client has
//! asked, and sends the answer from there. It uses `IP_PKTINFO` (ip(7)), and for IPv6 the options
//! of RFC 3542 section 6.

use std::cell::RefCell;
use std::io;
use std::io::{IoSlice, IoSliceMut};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::AsRawFd;
use std::sync::Arc;

use nix::cmsg_space;
use nix::libc::{in_addr, in_pktinfo, in6_addr, in6_pktinfo};
use nix::sys::socket::{
    ControlMessage, ControlMessageOwned, MsgFlags, MultiHeaders, SockaddrStorage, recvmsg,
    sendmmsg, setsockopt, sockopt,
};
use socket2::{Domain, Protocol, Type};
use tokio::io::Interest;
use tokio::net::UdpSocket;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_base::balancer::header;
use watchword_base::{compiled_here, log_throttle};
use watchword_radius::packet::PACKET_BYTES_MAX;

use super::handler::{Disposition, Endpoint, RadiusHandler};

/// Datagrams taken in a row before other tasks get a turn.
const BURST: usize = 64;
/// A packet, behind a load balancer's header.
const DATAGRAM_BYTES_MAX: usize = header::BYTES_MAX + PACKET_BYTES_MAX;

/// A bound socket that is not yet served.
pub struct UdpListener {
    socket: Arc<ReplySocket>,
    endpoint: Endpoint,
}

impl UdpListener {
    /// Binds `address`. `endpoint` says what clients ask there.
    ///
    /// # Errors
    /// When the address cannot be bound.
    pub fn bind(address: SocketAddr, endpoint: Endpoint) -> io::Result<Self> {
        Ok(Self { socket: Arc::new(ReplySocket::bind(address)?), endpoint })
    }

    /// The address, with the port that the system chose if none was asked for.
    ///
    /// # Errors
    /// When the system does not say.
    pub fn local_address(&self) -> io::Result<SocketAddr> {
        self.socket.local_address()
    }

    /// Receives until `stop`; requests under way are tracked by `tasks`.
    #[compiled_here]
    pub async fn serve(
        self,
        handler: Arc<RadiusHandler>,
        stop: CancellationToken,
        tasks: TaskTracker,
    ) {
        let mut buffer = ReceiveBuffer::default();
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                ready = self.socket.readable() => {
                    if let Err(error) = ready {
                        tracing::error!(%error, "the RADIUS socket failed");
                        return;
                    }
                }
            }
            for _ in 0..BURST {
                match self.socket.try_receive(&mut buffer) {
                    Ok((datagram, path)) => self.handle(&handler, &tasks, datagram, path),
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                    // An earlier reply went to a closed port. Only its client is affected.
                    Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => {}
                    Err(error) => {
                        log_throttle::once_a_second("radius_receive", |suppressed| {
                            tracing::error!(%error, suppressed, "cannot receive RADIUS");
                        });
                        break;
                    }
                }
            }
            tokio::task::yield_now().await;
        }
    }

    fn handle(
        &self,
        handler: &Arc<RadiusHandler>,
        tasks: &TaskTracker,
        datagram: &[u8],
        path: DatagramPath,
    ) {
        match handler.receive(datagram, path.client, self.endpoint) {
            Disposition::Dropped => {}
            Disposition::Answer(reply) => {
                // If the socket's buffer is full, this reply is lost. The client asks again.
                send_now(&self.socket, &reply, path);
            }
            Disposition::Checked(checked) => {
                let (handler, socket) = (handler.clone(), self.socket.clone());
                tasks.spawn(async move {
                    if let Some(reply) = handler.answer(checked).await
                        && !send_now(&socket, &reply, path)
                    {
                        report(socket.answer(&reply, path).await, path);
                    }
                });
            }
        }
    }
}

/// Sends without waiting; false when the socket's buffer is full.
fn send_now(socket: &ReplySocket, reply: &[u8], path: DatagramPath) -> bool {
    match socket.try_answer(reply, path) {
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => false,
        sent => {
            report(sent, path);
            true
        }
    }
}

/// Logs a reply that could not be sent. RADIUS allows for lost replies: the client asks again.
fn report(sent: io::Result<()>, path: DatagramPath) {
    if let Err(error) = sent {
        log_throttle::once_a_second("radius_send", |suppressed| {
            let DatagramPath { client: to, asked: from } = path;
            tracing::warn!(%error, %to, %from, suppressed, "cannot send a RADIUS reply");
        });
    }
}

/// Octets that the kernel may buffer for this socket. A burst must not be lost while a core is
/// busy.
const SOCKET_BUFFER_BYTES: usize = 4 * 1024 * 1024;

thread_local! {
    /// Memory for the headers of an answer. Each thread keeps its own, so that an answer allocates
    /// nothing.
    static HEADERS: RefCell<MultiHeaders<SockaddrStorage>> =
        RefCell::new(MultiHeaders::preallocate(1, Some(cmsg_space!(in6_pktinfo))));
}

/// A bound socket.
struct ReplySocket(UdpSocket);

/// The two ends of a datagram and of its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct DatagramPath {
    /// The client's address.
    client: SocketAddr,
    /// The address of this host that the client has asked.
    asked: IpAddr,
}

/// The memory into which a datagram is received.
struct ReceiveBuffer {
    datagram: [u8; DATAGRAM_BYTES_MAX],
    control: Vec<u8>,
}

impl Default for ReceiveBuffer {
    fn default() -> Self {
        Self { datagram: [0; DATAGRAM_BYTES_MAX], control: cmsg_space!(in6_pktinfo) }
    }
}

impl ReplySocket {
    /// Binds `address`.
    fn bind(address: SocketAddr) -> io::Result<Self> {
        let domain = Domain::for_address(address);
        let socket = socket2::Socket::new(domain, Type::DGRAM, Some(Protocol::UDP))?;
        // This comes before the bind. Otherwise the first datagrams would not say which address was
        // asked.
        match address {
            SocketAddr::V4(_) => setsockopt(&socket, sockopt::Ipv4PacketInfo, &true)?,
            SocketAddr::V6(_) => {
                setsockopt(&socket, sockopt::Ipv6RecvPacketInfo, &true)?;
                // One socket for each family. An administrator who wants both configures both.
                socket.set_only_v6(true)?;
            }
        }
        // The kernel may reduce these to its own limits, which is all right.
        socket.set_recv_buffer_size(SOCKET_BUFFER_BYTES)?;
        socket.set_send_buffer_size(SOCKET_BUFFER_BYTES)?;
        socket.set_nonblocking(true)?;
        socket.bind(&address.into())?;
        UdpSocket::from_std(socket.into()).map(Self)
    }

    /// The address that it is bound to, with the port that the system chose if none was asked for.
    fn local_address(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }

    /// Waits until there may be something to receive.
    async fn readable(&self) -> io::Result<()> {
        self.0.readable().await
    }

    /// Receives a datagram if one is there.
    fn try_receive<'a>(
        &self,
        buffer: &'a mut ReceiveBuffer,
    ) -> io::Result<(&'a [u8], DatagramPath)> {
        let ReceiveBuffer { datagram, control } = buffer;
        let (length, path) = self.0.try_io(Interest::READABLE, || {
            let mut parts = [IoSliceMut::new(datagram)];
            let (socket, control) = (self.0.as_raw_fd(), Some(control.as_mut_slice()));
            let received =
                recvmsg::<SockaddrStorage>(socket, &mut parts, control, MsgFlags::empty())?;
            let client = received.address.as_ref().and_then(address_of);
            let asked = received.cmsgs()?.find_map(|message| match message {
                ControlMessageOwned::Ipv4PacketInfo(info) => {
                    Some(Ipv4Addr::from(info.ipi_spec_dst.s_addr.to_ne_bytes()).into())
                }
                ControlMessageOwned::Ipv6PacketInfo(info) => {
                    Some(Ipv6Addr::from(info.ipi6_addr.s6_addr).into())
                }
                _ => None,
            });
            match (client, asked) {
                (Some(client), Some(asked)) => Ok((received.bytes, DatagramPath { client, asked })),
                _ => Err(io::Error::other("a datagram has no source or destination address")),
            }
        })?;
        Ok((datagram.get(..length).unwrap_or_default(), path))
    }

    /// Answers without waiting; fails as [`io::ErrorKind::WouldBlock`] when the socket's buffer is
    /// full.
    fn try_answer(&self, bytes: &[u8], path: DatagramPath) -> io::Result<()> {
        self.0.try_io(Interest::WRITABLE, || self.send(bytes, path))
    }

    /// Answers when there is room.
    async fn answer(&self, bytes: &[u8], path: DatagramPath) -> io::Result<()> {
        self.0.async_io(Interest::WRITABLE, || self.send(bytes, path)).await
    }

    fn send(&self, bytes: &[u8], path: DatagramPath) -> io::Result<()> {
        let (parts, to) = ([[IoSlice::new(bytes)]], [Some(SockaddrStorage::from(path.client))]);
        let send = |from: ControlMessage<'_>| {
            HEADERS.with_borrow_mut(|headers| {
                let socket = self.0.as_raw_fd();
                sendmmsg(socket, headers, &parts, to, [from], MsgFlags::empty())?;
                Ok(())
            })
        };
        // No interface is named, so the system chooses the route.
        match path.asked {
            IpAddr::V4(asked) => {
                let asked = in_addr { s_addr: u32::from_ne_bytes(asked.octets()) };
                let nowhere = in_addr { s_addr: 0 };
                send(ControlMessage::Ipv4PacketInfo(&in_pktinfo {
                    ipi_ifindex: 0,
                    ipi_spec_dst: asked,
                    ipi_addr: nowhere,
                }))
            }
            IpAddr::V6(asked) => {
                let ipi6_addr = in6_addr { s6_addr: asked.octets() };
                send(ControlMessage::Ipv6PacketInfo(&in6_pktinfo { ipi6_addr, ipi6_ifindex: 0 }))
            }
        }
    }
}

fn address_of(address: &SockaddrStorage) -> Option<SocketAddr> {
    let v4 = address.as_sockaddr_in().map(|address| SocketAddr::from(*address));
    v4.or_else(|| address.as_sockaddr_in6().map(|address| SocketAddr::from(*address)))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::timeout;

    use super::*;

    const DEADLINE: Duration = Duration::from_secs(20);

    /// Sends a question to the address `asked` of a socket that listens at `listen`. Returns the
    /// socket and the question's path.
    async fn ask(listen: &str, asked: &str) -> (ReplySocket, DatagramPath) {
        let address = |text: &str| text.parse::<IpAddr>().expect("an address");
        let socket = ReplySocket::bind((address(listen), 0).into()).expect("it is bound");
        let asked = (address(asked), socket.local_address().expect("an address").port());
        let here = if asked.0.is_ipv4() { "127.0.0.1" } else { "::1" };
        let client = UdpSocket::bind((here, 0)).await.expect("a port");
        // From now on, the system drops all datagrams that come from other addresses.
        client.connect(asked).await.expect("it is connected");
        client.send(b"question").await.expect("it is sent");
        socket.readable().await.expect("it is open");
        let mut buffer = ReceiveBuffer::default();
        let (question, path) = socket.try_receive(&mut buffer).expect("there is a question");
        assert_eq!(question, b"question");
        assert_eq!(
            path,
            DatagramPath { client: client.local_addr().expect("bound"), asked: asked.0 }
        );
        for answer in [&b"one"[..], b"another"] {
            socket.try_answer(answer, path).expect("it is sent");
            let mut bytes = [0; 16];
            let received = timeout(DEADLINE, client.recv(&mut bytes)).await.expect("it comes");
            assert_eq!(&bytes[..received.expect("it is open")], answer);
        }
        (socket, path)
    }

    #[tokio::test]
    async fn an_answer_leaves_from_the_address_that_was_asked() {
        for (listen, asked) in [
            ("0.0.0.0", "127.0.0.1"),
            ("0.0.0.0", "127.0.0.2"),
            ("127.0.0.2", "127.0.0.2"),
            ("::", "::1"),
            ("::1", "::1"),
        ] {
            ask(listen, asked).await;
        }
    }

    #[tokio::test]
    async fn an_address_that_is_gone_answers_no_more() {
        for (listen, asked, gone) in
            [("0.0.0.0", "127.0.0.1", "192.0.2.99"), ("::", "::1", "2001:db8::99")]
        {
            let (socket, path) = ask(listen, asked).await;
            let path = DatagramPath { asked: gone.parse().expect("an address"), ..path };
            let refused = socket.answer(b"answer", path).await.expect_err("it is another host's");
            assert_ne!(refused.kind(), io::ErrorKind::WouldBlock);
        }
    }
}
