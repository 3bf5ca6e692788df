//! Keeps the connections that other members offer, until this node needs one.
//!
//! An offer counts only if nobody answers as that member at its recorded address, and if no other
//! process of that member makes offers. Otherwise a copy of a node could take its place.

use std::collections::BTreeMap;
use std::io;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use tokio::sync::{Notify, oneshot};

use super::link::{Link, Signal, timed_out};
use super::offer::{PING_PERIOD, RETRY_ADDRESS};
use crate::Cluster;
use crate::peer::socket::BoxedStream;
use crate::peer::transport::Transport;
use crate::raft_types::{Instant, NodeId, TypeConfig};

/// How long to wait for a member's next offer after one was taken.
const NEXT_OFFER: Duration = Duration::from_secs(10);

/// The offers by member. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct ParkedConnections(Arc<Shared>);

#[derive(Default)]
struct Shared {
    /// The latest offer of each member, and the process that has made it.
    offers: Mutex<BTreeMap<NodeId, (u64, Slot)>>,
    parked: Notify,
}

enum Slot {
    Parked(Offer),
    Taken(Instant),
}

/// Asks the task that keeps a connection alive to give it up.
struct Offer(oneshot::Sender<oneshot::Sender<Link>>);

impl Offer {
    async fn take(self) -> io::Result<BoxedStream> {
        let ended = || io::Error::other("the reverse connection was closed");
        let (to, link) = oneshot::channel();
        self.0.send(to).map_err(|_| ended())?;
        let mut link = link.await.map_err(|_| ended())?;
        link.send(Signal::Take).await?;
        link.released().await
    }
}

impl ParkedConnections {
    /// Returns a connection that `node` offers, or else a new one to `address`. It has no time-out.
    pub(crate) async fn dial(
        &self,
        transport: &Transport,
        node: NodeId,
        address: &str,
    ) -> io::Result<BoxedStream> {
        let is_offered = self.offering(node).is_some();
        tokio::select! {
            biased;
            offer = self.next(node) => offer.take().await,
            dialled = transport.dial(address), if !is_offered => dialled,
        }
    }

    /// The process of `node` whose offer is parked, or will be in a moment.
    fn offering(&self, node: NodeId) -> Option<u64> {
        let offers = self.offers();
        let (instance, slot) = offers.get(&node)?;
        let is_alive = match slot {
            Slot::Parked(offer) => !offer.0.is_closed(),
            Slot::Taken(at) => at.elapsed() < NEXT_OFFER,
        };
        is_alive.then_some(*instance)
    }

    /// Waits for an offer of `node`, and removes it.
    async fn next(&self, node: NodeId) -> Offer {
        loop {
            let parked = self.0.parked.notified();
            if let Some((_, slot)) = self.offers().get_mut(&node)
                && matches!(slot, Slot::Parked(offer) if !offer.0.is_closed())
                && let Slot::Parked(offer) = std::mem::replace(slot, Slot::Taken(TypeConfig::now()))
            {
                return offer;
            }
            parked.await;
        }
    }

    /// Parks an offer in place of the one before. The result says where its connection is wanted.
    fn park(&self, node: NodeId, instance: u64) -> oneshot::Receiver<oneshot::Sender<Link>> {
        let (offer, wanted) = oneshot::channel();
        self.offers().insert(node, (instance, Slot::Parked(Offer(offer))));
        self.0.parked.notify_waiters();
        wanted
    }

    /// Whether an offer of this process was parked before.
    fn knows(&self, node: NodeId, instance: u64) -> bool {
        self.offers().get(&node).is_some_and(|(known, _)| *known == instance)
    }

    fn offers(&self) -> MutexGuard<'_, BTreeMap<NodeId, (u64, Slot)>> {
        self.0.offers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Judges the offer that the process `instance` of `node` makes on `link`. Keeps the connection
/// alive until it is taken or no longer needed.
pub(super) async fn hold(
    cluster: &Cluster,
    transport: &Transport,
    node: NodeId,
    instance: u64,
    mut link: Link,
) -> io::Result<()> {
    if !cluster.is_member(node) {
        return Err(io::Error::other("the peer is not a known cluster member"));
    }
    let parked = cluster.inner.network.parked();
    if !parked.knows(node, instance) {
        let objection = async {
            match try_address(cluster, transport, node, instance).await {
                None => find_rival(cluster, node, instance).await,
                objection => objection,
            }
        };
        if let Some(objection) = answer_pings(&mut link, objection).await? {
            return link.send(objection).await;
        }
        tracing::info!(node, "a node is not reached at its address; using its own connections");
    }
    link.send(Signal::Parked).await?;
    let wanted = parked.park(node, instance);
    // Somebody may open the firewall.
    let reached = async {
        loop {
            TypeConfig::sleep(RETRY_ADDRESS).await;
            if let Some(objection) = try_address(cluster, transport, node, instance).await {
                return objection;
            }
        }
    };
    let end = async {
        tokio::select! {
            biased;
            wanted = wanted => Ok(wanted),
            objection = reached => Err(objection),
        }
    };
    match answer_pings(&mut link, end).await? {
        Ok(Ok(taker)) => drop(taker.send(link)),
        // A newer offer has replaced this one.
        Ok(Err(_)) => {}
        Err(objection) => {
            parked.offers().remove(&node);
            link.send(objection).await?;
        }
    }
    Ok(())
}

/// Objects to an offer if a process answers as `node` at its recorded address.
async fn try_address(
    cluster: &Cluster,
    transport: &Transport,
    node: NodeId,
    instance: u64,
) -> Option<Signal> {
    let address = cluster.address_of(node)?;
    // A firewall drops packets without an answer. This takes less time to notice it than `reach`.
    let connected = TypeConfig::timeout(cluster.timeouts().to_connect(), transport.dial(&address));
    drop(connected.await.ok()?.ok()?);
    let found = cluster.reach(node, &address).await.ok()?;
    Some(if found == instance { Signal::Needless } else { Signal::Duplicate })
}

/// Objects to an offer if another process of `node` has made offers, and still answers.
async fn find_rival(cluster: &Cluster, node: NodeId, instance: u64) -> Option<Signal> {
    let parked = cluster.inner.network.parked();
    parked.offering(node).filter(|other| *other != instance)?;
    let taken = async { parked.next(node).await.take().await };
    drop(TypeConfig::timeout(cluster.timeouts().to_connect(), taken).await.ok()?.ok()?);
    Some(Signal::Duplicate)
}

/// Answers the pings on `link` until `until` completes.
async fn answer_pings<T>(link: &mut Link, until: impl Future<Output = T>) -> io::Result<T> {
    let mut until = pin!(until);
    loop {
        let signal = tokio::select! {
            biased;
            done = &mut until => return Ok(done),
            signal = TypeConfig::timeout(PING_PERIOD * 2, link.receive()) => signal,
        };
        match signal.map_err(timed_out)?? {
            Signal::Ping => link.send(Signal::Pong).await?,
            other => return Err(other.unexpected()),
        }
    }
}
