//! Ports that stay free until a server listens there.
//!
//! A port that was free a moment ago may be taken now: the system gives it to the next connection or
//! to the next program that asks for any port.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use socket2::{Domain, Socket, Type};

/// A TCP port of 127.0.0.1 that the system gives to nobody while this value lives. A server that names
/// the port can listen there, also in another process. Until then, connections are refused.
#[derive(Debug)]
pub struct ReservedPort {
    address: SocketAddr,
    /// Bound, but not listening. Linux lets one other socket listen beside it (`SO_REUSEADDR`).
    _socket: Socket,
}

impl ReservedPort {
    /// Reserves a port that the system chooses.
    ///
    /// # Errors
    /// When there is no free port.
    pub fn any() -> io::Result<Self> {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
        socket.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into())?;
        // Only after `bind`: with this option, the system may choose a port that others have reserved.
        socket.set_reuse_address(true)?;
        let address = socket.local_addr()?.as_socket().ok_or(io::ErrorKind::AddrNotAvailable)?;
        Ok(Self { address, _socket: socket })
    }

    /// The address with this port.
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

#[cfg(test)]
mod tests {
    use std::net::{TcpListener, TcpStream};

    use super::*;

    #[test]
    fn a_server_can_listen_at_a_reserved_port_and_the_system_gives_it_to_nobody() {
        let reserved: Vec<_> = (0..300).map(|_| ReservedPort::any().expect("a port")).collect();
        for _ in 0..3_000 {
            let other = TcpListener::bind("127.0.0.1:0").and_then(|other| other.local_addr());
            let other = other.expect("a port");
            assert!(reserved.iter().all(|one| one.address() != other), "{other}");
        }
        let address = reserved[0].address();
        TcpStream::connect(address).expect_err("nobody listens yet");
        let _server = TcpListener::bind(address).expect("it listens");
        TcpStream::connect(address).expect("it is reached");
    }
}
