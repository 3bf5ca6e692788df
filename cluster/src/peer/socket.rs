//! The network below TLS: TCP, or what a simulation puts in its place.

use std::io;
use std::net::SocketAddr;

use futures::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};

/// A connection, in both directions.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// A connection of whatever kind.
pub type BoxedStream = Box<dyn Stream>;

/// Makes connections.
pub trait Net: Send + Sync {
    /// Connects to `address`, a host and a port.
    ///
    /// # Errors
    /// When nobody answers there.
    fn connect<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<BoxedStream>>;
}

/// Accepts connections.
pub trait Listener: Send + 'static {
    /// Returns the next connection, and the address from which it comes.
    ///
    /// # Errors
    /// When this connection could not be accepted. The next one may work.
    fn accept(&mut self) -> impl Future<Output = io::Result<(BoxedStream, SocketAddr)>> + Send;
}

/// The real network.
#[derive(Clone, Copy, Debug)]
pub struct Tcp;

impl Net for Tcp {
    fn connect<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<BoxedStream>> {
        Box::pin(async move { boxed(TcpStream::connect(address).await?) })
    }
}

impl Listener for TcpListener {
    async fn accept(&mut self) -> io::Result<(BoxedStream, SocketAddr)> {
        let (stream, source) = Self::accept(self).await?;
        Ok((boxed(stream)?, source))
    }
}

/// Sends at once, because messages are small and the other side waits for them.
fn boxed(stream: TcpStream) -> io::Result<BoxedStream> {
    stream.set_nodelay(true)?;
    Ok(Box::new(stream))
}
