//! A blocking UDP socket to one server, which sends and receives several datagrams with one system
//! call. The server sees the same datagrams, and the generator takes less of the processor from it.

use std::io::{self, IoSlice, IoSliceMut};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::os::fd::{AsFd, AsRawFd, BorrowedFd};
use std::time::Duration;

use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, MultiHeaders, recvmmsg, sendmmsg};
use watchword_radius::packet::PACKET_BYTES_MAX;

/// The most datagrams of one call. With more, the server would be idle while they are made.
pub(super) const BATCH: usize = 8;

/// A connected socket.
pub(super) struct BatchSocket {
    socket: UdpSocket,
    /// How often the server's host has reported a closed port.
    pub unreachable: u64,
}

impl BatchSocket {
    /// A socket that waits at most `timeout` for a datagram.
    pub(super) fn connect(server: SocketAddr, timeout: Duration) -> io::Result<Self> {
        let socket = match server {
            SocketAddr::V4(_) => UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?,
            SocketAddr::V6(_) => UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0))?,
        };
        socket.connect(server)?;
        socket.set_read_timeout(Some(timeout))?;
        Ok(Self { socket, unreachable: 0 })
    }

    /// Sends `datagrams`. One that meets a closed port is lost like any other.
    pub(super) fn send<'a>(&mut self, datagrams: impl Iterator<Item = &'a [u8]>) -> io::Result<()> {
        let parts: Vec<_> = datagrams.map(|bytes| [IoSlice::new(bytes)]).collect();
        let (socket, mut rest) = (self.socket.as_raw_fd(), parts.as_slice());
        let mut headers = MultiHeaders::<()>::preallocate(BATCH, None);
        while !rest.is_empty() {
            let to = [None; BATCH];
            let sent = match sendmmsg(socket, &mut headers, rest, to, [], MsgFlags::empty()) {
                Ok(sent) => sent.count(),
                Err(Errno::ECONNREFUSED) => 0,
                Err(error) => return Err(error.into()),
            };
            // The report about an earlier datagram ends a call. Any other error would come again.
            self.unreachable += u64::from(sent < rest.len().min(BATCH));
            rest = rest.get(sent..).unwrap_or_default();
        }
        Ok(())
    }

    /// Waits for one datagram, and takes those that have arrived with it. None after the time-out.
    pub(super) fn receive<'b>(
        &mut self,
        buffers: &'b mut [[u8; PACKET_BYTES_MAX]; BATCH],
    ) -> io::Result<impl Iterator<Item = &'b [u8]> + use<'b>> {
        let mut parts = buffers.each_mut().map(|buffer| [IoSliceMut::new(buffer)]);
        let (socket, flags) = (self.socket.as_raw_fd(), MsgFlags::MSG_WAITFORONE);
        let mut headers = MultiHeaders::<()>::preallocate(BATCH, None);
        let mut lengths = Vec::with_capacity(BATCH);
        match recvmmsg(socket, &mut headers, &mut parts, flags, None) {
            Ok(received) => lengths.extend(received.map(|one| one.bytes)),
            Err(Errno::EAGAIN | Errno::EINTR) => {}
            Err(Errno::ECONNREFUSED) => self.unreachable += 1,
            Err(error) => return Err(error.into()),
        }
        Ok(buffers.iter().zip(lengths).filter_map(|(buffer, length)| buffer.get(..length)))
    }
}

impl AsFd for BatchSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DEADLINE: Duration = Duration::from_secs(20);

    #[test]
    fn more_datagrams_than_a_batch_go_out_and_come_back_one_by_one() {
        let server = UdpSocket::bind("127.0.0.1:0").expect("a port");
        server.set_read_timeout(Some(DEADLINE)).expect("it is set");
        let address = server.local_addr().expect("bound");
        let mut socket = BatchSocket::connect(address, DEADLINE).expect("a socket");
        let sent: Vec<_> = (0..=2 * BATCH).map(|at| vec![at as u8; at + 1]).collect();
        socket.send(sent.iter().map(Vec::as_slice)).expect("they are sent");
        let mut bytes = [0; 64];
        for _ in &sent {
            let (length, client) = server.recv_from(&mut bytes).expect("it comes");
            server.send_to(&bytes[..length], client).expect("it is sent");
        }
        let (mut buffers, mut received) = ([[0; PACKET_BYTES_MAX]; BATCH], Vec::new());
        for _ in &sent {
            if received.len() < sent.len() {
                let batch = socket.receive(&mut buffers).expect("it is open");
                received.extend(batch.map(<[u8]>::to_vec));
            }
        }
        received.sort();
        assert_eq!((received, socket.unreachable), (sent, 0));
    }

    #[test]
    fn a_closed_port_is_counted_and_is_no_error() {
        // A socket that is connected elsewhere holds the port, but takes nothing from us.
        let server = UdpSocket::bind("127.0.0.1:0").expect("a port");
        let address = server.local_addr().expect("bound");
        server.connect(address).expect("it is connected");
        let mut socket = BatchSocket::connect(address, DEADLINE).expect("a socket");
        socket.send([&b"one"[..]; 3].into_iter()).expect("they are sent");
        let mut buffers = [[0; PACKET_BYTES_MAX]; BATCH];
        assert_eq!(socket.receive(&mut buffers).expect("no error").count(), 0);
        assert!((1..=3).contains(&socket.unreachable), "{}", socket.unreachable);
    }
}
