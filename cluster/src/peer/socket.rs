//! The network below TLS: TCP, or what a simulation puts in its place.

use std::io;

use futures::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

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

/// The real network.
#[derive(Clone, Copy, Debug)]
pub struct Tcp;

impl Net for Tcp {
    fn connect<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<BoxedStream>> {
        Box::pin(async move { boxed(TcpStream::connect(address).await?) })
    }
}

/// Sends at once, because messages are small and the other side waits for them.
fn boxed(stream: TcpStream) -> io::Result<BoxedStream> {
    stream.set_nodelay(true)?;
    Ok(Box::new(stream))
}
