//! A port that is closed while the node is out of service.
//!
//! The simplest health check only connects, and the system completes that without asking us. Many
//! balancers and LDAP libraries also turn to another node only if they cannot connect. So the only
//! way to say "not ready" to them is not to listen. Open connections stay.

use std::future::pending;
use std::io;
use std::net::SocketAddr;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::accept_loop::Listener;
use crate::connect::listen;

/// A listener that refuses connections while it is told to.
pub struct ClosingListener {
    port: Port,
    is_open: watch::Receiver<bool>,
}

enum Port {
    Open(TcpListener),
    Closed(SocketAddr),
}

impl ClosingListener {
    /// Listens while `is_open` is true. `listener` comes from [`listen`].
    pub fn new(listener: TcpListener, is_open: watch::Receiver<bool>) -> Self {
        Self { port: Port::Open(listener), is_open }
    }
}

/// A listener that never closes.
impl From<TcpListener> for ClosingListener {
    fn from(listener: TcpListener) -> Self {
        Self::new(listener, watch::channel(true).1)
    }
}

impl Listener for ClosingListener {
    type Stream = TcpStream;

    async fn accept(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        loop {
            let is_open = *self.is_open.borrow_and_update();
            match (&self.port, is_open) {
                (Port::Open(listener), false) => self.port = Port::Closed(listener.local_addr()?),
                // If this fails, the caller reports it and calls again.
                (Port::Closed(address), true) => self.port = Port::Open(listen(*address)?),
                (Port::Open(_), true) | (Port::Closed(_), false) => {}
            }
            tokio::select! {
                accepted = self.port.accept() => return accepted,
                Ok(()) = self.is_open.changed() => {}
            }
        }
    }
}

impl Port {
    async fn accept(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        match self {
            Self::Open(listener) => Listener::accept(listener).await,
            Self::Closed(_) => pending().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn a_closed_port_refuses_new_connections_and_opens_again() {
        // No other test uses this address, so none takes the port while it is closed.
        let bound = listen(([127, 0, 44, 1], 0).into()).expect("a port");
        let address = bound.local_addr().expect("bound");
        let (open, is_open) = watch::channel(true);
        let mut listener = ClosingListener::new(bound, is_open);
        let mut client = TcpStream::connect(address).await.expect("it listens");
        let (mut served, _) = listener.accept().await.expect("a connection");
        for is_open in [false, true] {
            open.send_replace(is_open);
            assert!(listener.accept().now_or_never().is_none());
            assert_eq!(TcpStream::connect(address).await.is_ok(), is_open);
            client.write_u8(7).await.expect("it is open");
            assert_eq!(served.read_u8().await.expect("it is open"), 7);
        }
    }
}
