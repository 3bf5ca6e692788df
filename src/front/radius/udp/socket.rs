//! A UDP socket that takes and sends several datagrams with one system call, and sends each answer
//! from the address that was asked.
//!
//! A node may listen on all addresses of its host. By default, the system chooses the source
//! address of each answer. But a client accepts an answer only from the address that it has asked
//! (RFC 1122 section 3.3.4.2). So the socket reads for each datagram which address the client has
//! asked, and sends the answer from there. It uses `IP_PKTINFO` (ip(7)), and for IPv6 the options
//! of RFC 3542 section 6.

use std::io;
use std::io::{IoSlice, IoSliceMut};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::AsRawFd;
use std::sync::Arc;
use std::time::Duration;

use nix::cmsg_space;
use nix::libc::{in_addr, in_pktinfo, in6_addr, in6_pktinfo};
use nix::sys::socket::{
    ControlMessage, ControlMessageOwned, MsgFlags, MultiHeaders, RecvMsg, SockaddrStorage,
    recvmmsg, sendmmsg, setsockopt, sockopt,
};
use nix::sys::time::{TimeVal, TimeValLike};
use socket2::{Domain, Protocol, Type};
use tokio::io::Interest;
use tokio::net::UdpSocket;

use super::{BATCH, DATAGRAM_BYTES_MAX};

/// Octets that the kernel may buffer for this socket. A burst must not be lost while a core is
/// busy.
const SOCKET_BUFFER_BYTES: usize = 4 * 1024 * 1024;

/// A bound socket.
pub(super) struct ReplySocket(UdpSocket);

/// The two ends of a datagram and of its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DatagramPath {
    /// The client's address.
    pub(super) client: SocketAddr,
    /// The address of this host that the client has asked.
    pub(super) asked: IpAddr,
}

/// The bytes of an answer, and the path of its question.
pub(super) type Answer = (Arc<[u8]>, DatagramPath);

/// The datagrams that were received last.
pub(super) struct Inbox {
    /// Room for [`BATCH`] of them.
    buffer: Box<[u8]>,
    /// The length and the path of each.
    received: Vec<(usize, io::Result<DatagramPath>)>,
    latest_arrival: Option<Duration>,
}

impl Inbox {
    pub(super) fn new() -> Self {
        Self {
            buffer: vec![0; BATCH * DATAGRAM_BYTES_MAX].into(),
            received: Vec::new(),
            latest_arrival: None,
        }
    }

    /// When the last of them reached this host, by the system clock. `None` unless the inbox is full.
    pub(super) fn latest_arrival(&self) -> Option<Duration> {
        self.latest_arrival.filter(|_| self.is_full())
    }

    /// Whether more may be waiting in the socket.
    pub(super) fn is_full(&self) -> bool {
        self.received.len() == BATCH
    }

    /// Takes them out, in the order of their arrival.
    pub(super) fn drain(&mut self) -> impl Iterator<Item = io::Result<(&[u8], DatagramPath)>> {
        let datagrams = self.buffer.chunks(DATAGRAM_BYTES_MAX).zip(self.received.drain(..));
        datagrams.map(|(room, (length, path))| Ok((room.get(..length).unwrap_or_default(), path?)))
    }
}

impl ReplySocket {
    /// Binds `address`.
    pub(super) fn bind(address: SocketAddr) -> io::Result<Self> {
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
        setsockopt(&socket, sockopt::ReceiveTimestamp, &true)?;
        // The kernel may reduce these to its own limits, which is all right.
        socket.set_recv_buffer_size(SOCKET_BUFFER_BYTES)?;
        socket.set_send_buffer_size(SOCKET_BUFFER_BYTES)?;
        socket.set_nonblocking(true)?;
        socket.bind(&address.into())?;
        UdpSocket::from_std(socket.into()).map(Self)
    }

    /// The address that it is bound to, with the port that the system chose if none was asked for.
    pub(super) fn local_address(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }

    /// Waits until there may be something to receive.
    pub(super) async fn readable(&self) -> io::Result<()> {
        self.0.readable().await
    }

    /// Receives the datagrams that are there, if any, into the empty `inbox`.
    pub(super) fn try_receive(&self, inbox: &mut Inbox) -> io::Result<()> {
        let received = self.0.try_io(Interest::READABLE, || {
            let rooms = inbox.buffer.chunks_mut(DATAGRAM_BYTES_MAX);
            let mut parts: Vec<_> = rooms.map(|room| [IoSliceMut::new(room)]).collect();
            let socket = self.0.as_raw_fd();
            let mut headers = headers(BATCH, cmsg_space!(in6_pktinfo, TimeVal));
            let found = recvmmsg(socket, &mut headers, &mut parts, MsgFlags::empty(), None)?;
            for one in found {
                inbox.received.push((one.bytes, path_of(&one)));
                if inbox.received.len() == BATCH {
                    inbox.latest_arrival = arrival_of(&one);
                }
            }
            // Fewer than fit: the socket is empty. Tokio learns that here, without another call.
            if inbox.is_full() { Ok(()) } else { Err(io::ErrorKind::WouldBlock.into()) }
        });
        match received {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(()),
            other => other,
        }
    }

    /// Answers without waiting; fails as [`io::ErrorKind::WouldBlock`] when the socket's buffer is
    /// full.
    pub(super) fn try_answer(&self, answer: Answer) -> io::Result<()> {
        self.0.try_io(Interest::WRITABLE, || self.send(&[answer])).map(drop)
    }

    /// Sends the first of `answers` when there is room, and perhaps some of those that follow.
    /// Returns how many it has sent. An error is about the first one.
    pub(super) async fn answer(&self, answers: &[Answer]) -> io::Result<usize> {
        self.0.async_io(Interest::WRITABLE, || self.send(answers)).await
    }

    fn send(&self, answers: &[Answer]) -> io::Result<usize> {
        let Some(asked) = answers.first().map(|(_, path)| path.asked) else { return Ok(0) };
        // One call has one source address.
        let (parts, to): (Vec<_>, Vec<_>) = answers
            .iter()
            .take_while(|(_, path)| path.asked == asked)
            .map(|(bytes, path)| ([IoSlice::new(bytes)], Some(SockaddrStorage::from(path.client))))
            .unzip();
        let send = |from: ControlMessage<'_>| {
            let socket = self.0.as_raw_fd();
            let mut headers = headers(parts.len(), cmsg_space!(in6_pktinfo));
            Ok(sendmmsg(socket, &mut headers, &parts, &to, [from], MsgFlags::empty())?.count())
        };
        // No interface is named, so the system chooses the route.
        match asked {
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

/// Headers for one call. They are not used again, because the system changes the lengths in them.
fn headers(count: usize, control: Vec<u8>) -> MultiHeaders<SockaddrStorage> {
    MultiHeaders::preallocate(count, Some(control))
}

fn path_of(received: &RecvMsg<'_, '_, SockaddrStorage>) -> io::Result<DatagramPath> {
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
        (Some(client), Some(asked)) => Ok(DatagramPath { client, asked }),
        _ => Err(io::Error::other("a datagram has no source or destination address")),
    }
}

fn arrival_of(received: &RecvMsg<'_, '_, SockaddrStorage>) -> Option<Duration> {
    received.cmsgs().ok()?.find_map(|message| match message {
        ControlMessageOwned::ScmTimestamp(time) => {
            time.num_microseconds().try_into().ok().map(Duration::from_micros)
        }
        _ => None,
    })
}

fn address_of(address: &SockaddrStorage) -> Option<SocketAddr> {
    let v4 = address.as_sockaddr_in().map(|address| SocketAddr::from(*address));
    v4.or_else(|| address.as_sockaddr_in6().map(|address| SocketAddr::from(*address)))
}

#[cfg(test)]
mod tests {
    use tokio::time::timeout;

    use super::*;

    const DEADLINE: Duration = Duration::from_secs(20);

    fn listen_at(address: &str) -> ReplySocket {
        let address: IpAddr = address.parse().expect("an address");
        ReplySocket::bind((address, 0).into()).expect("it is bound")
    }

    /// A client of the address `asked` of `socket`, and the path of its questions.
    async fn client_of(socket: &ReplySocket, asked: &str) -> (UdpSocket, DatagramPath) {
        let asked: IpAddr = asked.parse().expect("an address");
        let here = if asked.is_ipv4() { "127.0.0.1" } else { "::1" };
        let client = UdpSocket::bind((here, 0)).await.expect("a port");
        // From now on, the system drops all datagrams that come from other addresses.
        let port = socket.local_address().expect("an address").port();
        client.connect((asked, port)).await.expect("it is connected");
        let path = DatagramPath { client: client.local_addr().expect("bound"), asked };
        (client, path)
    }

    /// Receives `count` questions. Each is its own answer.
    async fn questions(socket: &ReplySocket, count: usize) -> Vec<Answer> {
        let (mut inbox, mut all) = (Inbox::new(), Vec::new());
        while all.len() < count {
            timeout(DEADLINE, socket.readable()).await.expect("it comes").expect("it is open");
            socket.try_receive(&mut inbox).expect("it is open");
            assert_eq!(inbox.latest_arrival().is_some(), inbox.is_full());
            for datagram in inbox.drain() {
                let (bytes, path) = datagram.expect("it has a path");
                all.push((bytes.into(), path));
            }
        }
        all
    }

    async fn next_answer(client: &UdpSocket) -> Vec<u8> {
        let mut bytes = [0; 64];
        let received = timeout(DEADLINE, client.recv(&mut bytes)).await.expect("it comes");
        bytes[..received.expect("it is open")].to_vec()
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
            let socket = listen_at(listen);
            let (client, path) = client_of(&socket, asked).await;
            client.send(b"question").await.expect("it is sent");
            assert_eq!(questions(&socket, 1).await, [(b"question"[..].into(), path)]);
            socket.try_answer((b"answer"[..].into(), path)).expect("it is sent");
            assert_eq!(next_answer(&client).await, b"answer");
        }
    }

    #[tokio::test]
    async fn datagrams_that_come_together_keep_their_own_bytes_and_paths() {
        let socket = listen_at("0.0.0.0");
        let clients =
            [client_of(&socket, "127.0.0.1").await, client_of(&socket, "127.0.0.2").await];
        // Each round leaves the socket empty, and the next one must be noticed.
        for count in [1, BATCH - 1, BATCH, 2 * BATCH + 1, 1] {
            let sent = || (0..count).map(|at| (&clients[at / 3 % 2], vec![at as u8; at]));
            for ((client, _), bytes) in sent() {
                client.send(&bytes).await.expect("it is sent");
            }
            let mut answers = questions(&socket, count).await;
            answers.sort_by_key(|(bytes, _)| bytes.len());
            let expected: Vec<Answer> =
                sent().map(|((_, path), bytes)| (bytes.into(), *path)).collect();
            assert_eq!(answers, expected);
            while !answers.is_empty() {
                let done = socket.answer(&answers).await.expect("it is sent");
                answers.drain(..done);
            }
            for ((client, _), bytes) in sent() {
                assert_eq!(next_answer(client).await, bytes);
            }
        }
    }

    #[tokio::test]
    async fn an_address_that_is_gone_answers_no_more_and_holds_no_other_answer_up() {
        for (listen, asked, gone) in
            [("0.0.0.0", "127.0.0.1", "192.0.2.99"), ("::", "::1", "2001:db8::99")]
        {
            let socket = listen_at(listen);
            let (client, path) = client_of(&socket, asked).await;
            let gone = DatagramPath { asked: gone.parse().expect("an address"), ..path };
            let answers: [Answer; 3] =
                [(1, path), (2, gone), (3, path)].map(|(byte, path)| ([byte].into(), path));
            let refused = socket.answer(&answers[1..]).await.expect_err("it is another host's");
            assert_ne!(refused.kind(), io::ErrorKind::WouldBlock);
            super::super::send_all(&socket, &answers).await;
            assert_eq!([next_answer(&client).await, next_answer(&client).await], [[1], [3]]);
        }
    }
}
