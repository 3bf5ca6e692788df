//! A network in memory in which one node is behind a slow link with an endless queue.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, ReadHalf, WriteHalf, duplex, split};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;
use watchword_base::accept_loop::Listener;

use crate::peer::socket::{BoxedStream, Net};

/// The address of the node behind the link.
pub(super) const FAR: &str = "far:7400";

const BYTES_PER_SECOND: f64 = 2e6 / 8.0;
const ONE_WAY: Duration = Duration::from_millis(20);
const BUFFER: usize = 16 * 1024;
/// The bytes that travel together.
const PACKET: usize = 4 * 1024;

/// The network. Clones share it.
#[derive(Clone, Default)]
pub(super) struct SlowLink(Arc<Mutex<Wires>>);

#[derive(Default)]
struct Wires {
    listeners: BTreeMap<String, mpsc::UnboundedSender<DuplexStream>>,
    /// Cancelled while the link is cut.
    up: CancellationToken,
    /// Towards the far node, and back.
    lanes: [Lane; 2],
    /// The near nodes whose traffic with the far one is lost without a trace.
    muted: BTreeSet<String>,
}

/// One direction of the link.
#[derive(Clone, Copy, Default)]
pub(super) struct Lane {
    busy_until: Option<Instant>,
    /// The bytes that have entered it.
    pub(super) bytes: u64,
    /// The number of pieces in which they came.
    pub(super) packets: u64,
    /// The longest time for which any of them have waited in its queue.
    pub(super) longest_wait: Duration,
}

impl SlowLink {
    /// The network as the node at `address` sees it, and the connections to that node.
    pub(super) fn attach(&self, address: &str) -> (Arc<dyn Net>, Incoming) {
        let (to, incoming) = mpsc::unbounded_channel();
        self.wires().listeners.insert(address.to_owned(), to);
        (Arc::new(Host { link: self.clone(), address: address.to_owned() }), Incoming(incoming))
    }

    /// Breaks all connections over the link, and refuses new ones.
    pub(super) fn cut(&self) {
        self.wires().up.cancel();
    }

    pub(super) fn heal(&self) {
        self.wires().up = CancellationToken::new();
    }

    /// Loses all that the far node and the one at `address` send each other from now on.
    pub(super) fn mute(&self, address: &str) {
        self.wires().muted.insert(address.to_owned());
    }

    /// The direction from the far node.
    pub(super) fn inward(&self) -> Lane {
        self.wires().lanes[1]
    }

    /// The direction towards the far node.
    pub(super) fn outward(&self) -> Lane {
        self.wires().lanes[0]
    }

    fn wires(&self) -> MutexGuard<'_, Wires> {
        self.0.lock().expect("sound")
    }

    /// Queues so many bytes. Returns when they arrive.
    fn enter(&self, is_back: bool, bytes: usize) -> Instant {
        let (mut wires, now) = (self.wires(), tokio::time::Instant::now());
        let lane = &mut wires.lanes[usize::from(is_back)];
        let begins = lane.busy_until.map_or(now, |busy| busy.max(now));
        let ends = begins + Duration::from_secs_f64(bytes as f64 / BYTES_PER_SECOND);
        lane.busy_until = Some(ends);
        lane.bytes += bytes as u64;
        lane.packets += 1;
        lane.longest_wait = lane.longest_wait.max(begins - now);
        ends + ONE_WAY
    }

    async fn carry(
        self,
        (near, is_back): (String, bool),
        mut from: ReadHalf<DuplexStream>,
        mut to: WriteHalf<DuplexStream>,
    ) {
        let (queue, mut queued) = mpsc::unbounded_channel();
        let reading = async move {
            let mut buffer = vec![0; PACKET];
            while let Ok(length @ 1..) = from.read(&mut buffer).await {
                if !self.wires().muted.contains(&near) {
                    drop(queue.send((self.enter(is_back, length), buffer[..length].to_vec())));
                }
            }
        };
        let writing = async move {
            while let Some((due, bytes)) = queued.recv().await {
                sleep_until(due).await;
                drop(to.write_all(&bytes).await);
            }
            drop(to.shutdown().await);
        };
        tokio::join!(reading, writing);
    }
}

struct Host {
    link: SlowLink,
    address: String,
}

impl Host {
    fn dial(&self, address: &str) -> Option<DuplexStream> {
        let wires = self.link.wires();
        let (listener, up) = (wires.listeners.get(address)?, wires.up.clone());
        let (mine, mut theirs) = duplex(BUFFER);
        let is_far = self.address == FAR;
        if is_far != (address == FAR) {
            let near = if is_far { address } else { self.address.as_str() };
            if up.is_cancelled() {
                return None;
            }
            let (entry, exit) = duplex(BUFFER);
            let (from_me, to_me) = split(std::mem::replace(&mut theirs, exit));
            let (from_them, to_them) = split(entry);
            let there = self.link.clone().carry((near.to_owned(), is_far), from_me, to_them);
            let back = self.link.clone().carry((near.to_owned(), !is_far), from_them, to_me);
            tokio::spawn(up.run_until_cancelled_owned(futures::future::join(there, back)));
        }
        listener.send(theirs).ok().map(|()| mine)
    }
}

impl Net for Host {
    fn connect<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<BoxedStream>> {
        let stream = self.dial(address).map(|stream| Box::new(stream) as BoxedStream);
        Box::pin(async { stream.ok_or_else(|| io::ErrorKind::ConnectionRefused.into()) })
    }
}

/// The connections to one node.
pub(super) struct Incoming(mpsc::UnboundedReceiver<DuplexStream>);

impl Listener for Incoming {
    type Stream = DuplexStream;

    async fn accept(&mut self) -> io::Result<(DuplexStream, SocketAddr)> {
        let stream = self.0.recv().await.ok_or(io::ErrorKind::NotConnected)?;
        Ok((stream, (Ipv4Addr::LOCALHOST, 1).into()))
    }
}
