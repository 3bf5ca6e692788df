//! Ends a connection on which nothing arrives any more.
//!
//! HTTP/2's pings see to it that a live peer always sends something. But their own time-out is
//! fixed when the connection is made, and it also ends a busy connection if the ping waits behind
//! much data. Here any byte counts as a sign of life, and the time-out follows the round trip.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures::future::BoxFuture;
use openraft::type_config::TypeConfigExt;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::peer::socket::{BoxedStream, Stream};
use crate::raft_types::{Instant, NodeId, TypeConfig};
use crate::timeouts::Timeouts;

/// Silence after which a ping is sent. It is longer than a learner rests, so that costs no pings.
pub(crate) const PING_AFTER: Duration = Duration::from_secs(6);
/// HTTP/2's own time-out for a ping. It ends only connections that are stuck in one direction.
pub(crate) const PING_TIMEOUT: Duration = Duration::from_secs(30);
/// Silence after which a connection ends, and the round trips in addition: the ping's own, and
/// those of TCP if it must repeat the ping.
const SILENCE: Duration = Duration::from_secs(8);
const SILENCE_TRIPS: u32 = 4;
/// The shorter silence while the peer owes an answer to the health poll.
const UNANSWERED: Duration = Duration::from_secs(3);

/// A connection whose reads fail when the peer has been silent for too long.
pub(crate) struct IdleTimeout {
    stream: BoxedStream,
    /// `None` if the peer is no member yet.
    peer: Option<NodeId>,
    timeouts: Timeouts,
    last_read: Instant,
    /// Ends no later than the time-out. Reads do not move it, so that they cost no timer.
    alarm: BoxFuture<'static, ()>,
}

impl IdleTimeout {
    /// Watches `stream`, a connection with `peer`.
    pub(crate) fn new(
        stream: impl Stream + 'static,
        peer: Option<NodeId>,
        timeouts: Timeouts,
    ) -> Self {
        let (last_read, alarm) = (TypeConfig::now(), Box::pin(TypeConfig::sleep(UNANSWERED)));
        Self { stream: Box::new(stream), peer, timeouts, last_read, alarm }
    }

    fn deadline(&self) -> Instant {
        let Some(node) = self.peer else {
            return self.last_read + self.timeouts.for_unmeasured(SILENCE, SILENCE_TRIPS);
        };
        let after = |since: Instant, silence| {
            since.max(self.last_read) + self.timeouts.for_node(node, silence, SILENCE_TRIPS)
        };
        let (idle, asked) =
            (after(self.last_read, SILENCE), self.timeouts.round_trips().open_since(node));
        asked.map_or(idle, |asked| idle.min(after(asked, UNANSWERED)))
    }
}

impl AsyncRead for IdleTimeout {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if let Poll::Ready(read) = Pin::new(&mut this.stream).poll_read(cx, buffer) {
            this.last_read = TypeConfig::now();
            return Poll::Ready(read);
        }
        loop {
            ready!(this.alarm.as_mut().poll(cx));
            let deadline = this.deadline();
            let now = TypeConfig::now();
            if deadline <= now {
                let error = io::Error::new(io::ErrorKind::TimedOut, "the peer stopped responding");
                return Poll::Ready(Err(error));
            }
            this.alarm = Box::pin(TypeConfig::sleep_until(deadline.min(now + UNANSWERED)));
        }
    }
}

impl AsyncWrite for IdleTimeout {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.get_mut().stream).poll_write(cx, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use openraft::Instant as _;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;
    use crate::options::Timing;

    #[tokio::test(start_paused = true)]
    async fn a_connection_lives_while_bytes_arrive_and_ends_later_the_farther_its_peer_is() {
        let timeouts = Timeouts::new(Timing::default());
        timeouts.round_trips().measure(2, 500).await;
        let (near, mut far) = tokio::io::duplex(16);
        let mut near = IdleTimeout::new(near, Some(2), timeouts);
        let begun = TypeConfig::now();
        let trickle = async {
            for _ in 0..10 {
                TypeConfig::sleep(Duration::from_secs(5)).await;
                far.write_u8(7).await.expect("written");
            }
        };
        let mut bytes = Vec::new();
        let (read, ()) = tokio::join!(near.read_to_end(&mut bytes), trickle);
        assert_eq!(read.expect_err("it ends").kind(), io::ErrorKind::TimedOut);
        assert_eq!((bytes.len(), begun.elapsed().as_secs()), (10, 50 + 8 + 2));
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_ends_sooner_if_its_peer_owes_an_answer() {
        let timeouts = Timeouts::new(Timing::default());
        let (near, _far) = tokio::io::duplex(16);
        let mut near = IdleTimeout::new(near, Some(2), timeouts.clone());
        let begun = TypeConfig::now();
        let ask = async {
            TypeConfig::sleep(Duration::from_secs(1)).await;
            timeouts.round_trips().open_question(2)
        };
        let (read, _open) = tokio::join!(near.read_u8(), ask);
        assert_eq!(read.expect_err("it ends").kind(), io::ErrorKind::TimedOut);
        assert_eq!(begun.elapsed().as_secs(), 1 + 3);
    }
}
