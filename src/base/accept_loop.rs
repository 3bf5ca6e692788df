//! The one loop that accepts connections, for every port: HTTP, RADIUS over TLS, the peer port.
//!
//! It survives errors of the listener, and gives each connection a slot of a [`ConnectionLimit`].
//! It speaks no protocol, and starts no task: its caller does both.

use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};

use crate::connection_limit::{ConnectionLimit, ConnectionSlot};

/// Pause after an error of the listener. Usually too many files are open, and some will be closed
/// soon.
const ERROR_PAUSE: Duration = Duration::from_millis(100);

/// A socket that accepts connections, or what a simulation puts in its place.
pub trait Listener: Send + 'static {
    /// One of its connections.
    type Stream;

    /// Returns the next connection, and the address from which it comes.
    ///
    /// # Errors
    /// When this connection could not be accepted. The next one may work.
    fn accept(&mut self) -> impl Future<Output = io::Result<(Self::Stream, SocketAddr)>> + Send;
}

impl Listener for TcpListener {
    type Stream = TcpStream;

    async fn accept(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        let (stream, source) = Self::accept(self).await?;
        // Messages are small, and the other side waits for them.
        stream.set_nodelay(true)?;
        Ok((stream, source))
    }
}

/// A new connection.
pub struct IncomingConnection<S> {
    /// The connection itself.
    pub stream: S,
    /// The address from which it comes.
    pub source: SocketAddr,
    /// Its slot. Serve the connection under [`ConnectionSlot::until_evicted`], and drop the slot
    /// when the limit no longer applies to it.
    pub slot: ConnectionSlot,
}

/// Why a connection is not served. Outsiders can cause both, so their log lines must be throttled.
#[derive(Debug, thiserror::Error)]
pub enum AcceptError {
    /// The listener has failed.
    #[error("cannot accept a connection")]
    Listener(#[source] io::Error),
    /// All slots are taken, and no connection is idle.
    #[error("too many connections; cannot accept one from {0}")]
    Full(SocketAddr),
}

/// Accepts connections until `stop`, and then closes `listener`. Calls `serve` for each connection
/// that `limit` admits, in the order in which they came, and `report` for each that is lost.
pub async fn accept_loop<L: Listener>(
    mut listener: L,
    limit: ConnectionLimit,
    stop: impl Future<Output = ()>,
    mut serve: impl FnMut(IncomingConnection<L::Stream>),
    mut report: impl FnMut(AcceptError),
) {
    let (limit, mut stop) = (Arc::new(limit), pin!(stop));
    loop {
        let error = tokio::select! {
            () = &mut stop => return,
            accepted = listener.accept() => match accepted {
                Ok((stream, source)) => {
                    match limit.admit(source.ip()) {
                        Some(slot) => serve(IncomingConnection { stream, source, slot }),
                        None => report(AcceptError::Full(source)),
                    }
                    continue;
                }
                Err(error) => error,
            },
        };
        report(AcceptError::Listener(error));
        tokio::time::sleep(ERROR_PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot;

    use super::*;

    /// Hands out these connections, and then stops the loop.
    struct Script(std::vec::IntoIter<io::Result<u8>>, Option<oneshot::Sender<()>>);

    impl Listener for Script {
        type Stream = u8;

        async fn accept(&mut self) -> io::Result<(u8, SocketAddr)> {
            let Some(next) = self.0.next() else {
                self.1 = None;
                return std::future::pending().await;
            };
            Ok((next?, ([192, 0, 2, 1], 7).into()))
        }
    }

    #[tokio::test]
    async fn the_loop_goes_on_after_an_error_and_admits_no_more_than_the_limit() {
        let (end, ended) = oneshot::channel();
        let script = vec![Ok(1), Err(io::Error::other("no files")), Ok(2), Ok(3)];
        let (mut served, mut lost) = (Vec::new(), Vec::new());
        accept_loop(
            Script(script.into_iter(), Some(end)),
            ConnectionLimit::new(2),
            async { drop(ended.await) },
            |new| served.push((new.stream, Arc::new(new.slot).mark_busy())),
            |error| lost.push(error),
        )
        .await;
        assert!(matches!(served[..], [(1, Some(_)), (2, Some(_))]), "{served:?}");
        assert!(matches!(lost[..], [AcceptError::Listener(_), AcceptError::Full(_)]), "{lost:?}");
    }
}
