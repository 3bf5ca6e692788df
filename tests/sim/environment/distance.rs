//! How far the hosts of the nodes are apart, and how fast the links between them are.
//!
//! The simulated network knows delays, but no rates. So [`Throttled`] limits what the nodes write to
//! their connections. All connections in one direction of a link share its rate.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};
use turmoil::Sim;
use turmoil::net::TcpStream;

/// How much a link takes ahead of its rate. It is more than a tick, so that a short message never
/// waits for one.
const QUEUE: Duration = Duration::from_millis(10);
/// Most bytes in one write to a link with a rate.
const SEGMENT: usize = 4_096;
/// Round trips by which the waits of clients and administrators grow: a change with the reads
/// before and after it.
const PATIENCE_TRIPS: u32 = 10;

thread_local! {
    /// The directions that have a rate, by sender and receiver.
    static LANES: RefCell<BTreeMap<(IpAddr, IpAddr), Lane>> = RefCell::default();
    /// The longest round trip of the run.
    static LONGEST: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// The link between two hosts when it has no fault.
#[derive(Clone, Copy, Debug)]
pub struct Route {
    /// Its shortest round trip.
    pub round_trip: Duration,
    /// Its rate in each direction.
    pub megabits_per_second: u32,
}

struct Lane {
    megabits_per_second: u32,
    /// When the bytes that were written so far will have left.
    busy_until: Duration,
}

impl Route {
    /// Makes this the link between two hosts.
    pub fn lay(self, sim: &Sim<'_>, one: &str, other: &str) {
        sim.set_link_latency(one, other, self.round_trip / 2);
        let (one, other) = (sim.lookup(one), sim.lookup(other));
        let Self { megabits_per_second, .. } = self;
        let lane = |ends| (ends, Lane { megabits_per_second, busy_until: Duration::ZERO });
        LANES.with_borrow_mut(|lanes| lanes.extend([(one, other), (other, one)].map(lane)));
    }
}

/// Tells [`patience`] the longest round trip of this run.
pub(crate) fn expect(round_trip: Duration) {
    LONGEST.set(round_trip);
}

/// How long to wait in this run for something that takes at most `nearby` between close nodes.
pub(crate) fn patience(nearby: Duration) -> Duration {
    nearby + LONGEST.get() * PATIENCE_TRIPS
}

/// A connection that keeps to the rate of its link.
pub struct Throttled {
    stream: TcpStream,
    ends: (IpAddr, IpAddr),
    pause: Option<Pin<Box<Sleep>>>,
}

impl Throttled {
    pub(crate) fn new(stream: TcpStream) -> io::Result<Self> {
        let ends = (stream.local_addr()?.ip(), stream.peer_addr()?.ip());
        Ok(Self { stream, ends, pause: None })
    }

    /// Adds `bytes` to the link's queue, and returns how long that queue is. `None` if the link has
    /// no rate.
    fn enqueue(&self, bytes: usize) -> Option<Duration> {
        LANES.with_borrow_mut(|lanes| {
            let (lane, now) = (lanes.get_mut(&self.ends)?, turmoil::sim_elapsed()?);
            let bits = 8 * bytes as u64;
            let takes = Duration::from_micros(bits) / lane.megabits_per_second;
            lane.busy_until = lane.busy_until.max(now) + takes;
            Some(lane.busy_until - now)
        })
    }
}

impl AsyncWrite for Throttled {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let Some(queue) = this.enqueue(0) else {
            return Pin::new(&mut this.stream).poll_write(cx, bytes);
        };
        // A writer waits only for what was ahead of it when it came, so that none starves.
        if this.pause.is_some() || queue > QUEUE {
            let pause = this.pause.get_or_insert_with(|| Box::pin(sleep(queue - QUEUE)));
            ready!(pause.as_mut().poll(cx));
            this.pause = None;
        }
        let segment = &bytes[..bytes.len().min(SEGMENT)];
        let written = ready!(Pin::new(&mut this.stream).poll_write(cx, segment))?;
        this.enqueue(written);
        Poll::Ready(Ok(written))
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_shutdown(cx)
    }
}

impl AsyncRead for Throttled {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_read(cx, buffer)
    }
}
