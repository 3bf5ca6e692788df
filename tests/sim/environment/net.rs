//! The simulated network, and the connections of the product's nodes on it.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use turmoil::Builder;
use turmoil::net::{TcpListener, TcpStream};
use watchword_base::accept_loop::Listener;
use watchword_base::connect::{Dial, Wire};
use watchword_cluster::peer::socket::{BoxedStream, Net};

use crate::environment::distance::Throttled;

/// The shortest time of a message.
pub(crate) const LATENCY_MIN: Duration = Duration::from_millis(1);

thread_local! {
    /// The hosts to which nobody can connect.
    static BEHIND_NAT: RefCell<BTreeSet<String>> = RefCell::default();
}

/// From now on no node's attempt to connect to `host` gets any answer.
pub(crate) fn drop_connections_to(host: &str) {
    BEHIND_NAT.with_borrow_mut(|hosts| hosts.insert(host.to_owned()));
}

/// Builds a network in which a message takes up to `latency`, and which moves on by `tick` at a
/// time.
pub fn network(seed: u64, tick: Duration, latency: Duration) -> Builder {
    let mut builder = Builder::new();
    builder
        .tick_duration(tick)
        .simulation_duration(Duration::from_secs(1_000_000))
        .rng_seed(seed)
        .min_message_latency(LATENCY_MIN)
        .max_message_latency(latency)
        .tcp_capacity(65_536)
        .udp_capacity(4_096)
        .enable_random_order();
    builder
}

/// Connects through the simulation.
pub struct SimulatedNet;

impl Net for SimulatedNet {
    fn connect<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<BoxedStream>> {
        Box::pin(async move {
            let (host, port) = address.rsplit_once(':').ok_or(io::ErrorKind::InvalidInput)?;
            let port: u16 = port.parse().map_err(io::Error::other)?;
            if BEHIND_NAT.with_borrow(|hosts| hosts.contains(host)) {
                return std::future::pending().await;
            }
            Ok(Box::new(Throttled::new(TcpStream::connect((host, port)).await?)?) as BoxedStream)
        })
    }
}

/// Connects in the same way, for the clients of providers and directories.
pub fn dial() -> Dial {
    Arc::new(|host, port| {
        Box::pin(async move { Ok(Box::new(TcpStream::connect((&*host, port)).await?) as Wire) })
    })
}

/// Accepts connections from the simulated network.
pub struct SimulatedListener(pub(crate) TcpListener);

impl Listener for SimulatedListener {
    type Stream = Throttled;

    async fn accept(&mut self) -> io::Result<(Throttled, SocketAddr)> {
        let (stream, source) = self.0.accept().await?;
        Ok((Throttled::new(stream)?, source))
    }
}
