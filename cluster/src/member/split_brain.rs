//! Finds out whether two nodes have each continued alone, without the other.
//!
//! `recover` turns one survivor into a cluster of its own. If an administrator runs it on two nodes
//! that cannot reach each other, there are two clusters, which accept the same passcode twice. So a
//! node that has continued alone keeps a list of the nodes that `recover` has removed. It asks them
//! whether they have continued alone, too: before it decides anything, and every few seconds
//! afterwards. If two nodes have, one of them gives way: the one with the lower epoch, or, in the
//! same epoch, the later one. It stops deciding, with all nodes that have joined it since.
//!
//! A node trusts only the answers from the addresses in its own record, not the claims of a caller.
//! Otherwise somebody with the stolen key of a lost node could end the cluster. A witness never
//! continues alone, whatever it says.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use serde::{Deserialize, Serialize};
use watchword_base::compiled_here;
use watchword_core::State;
use watchword_core::format::codec;
use watchword_core::time::Timestamp;

use crate::Cluster;
use crate::member::rollback_guard::PeerPromises;
use crate::options::Options;
use crate::peer::client::{self, Network, PeerHandle, epoch_of};
use crate::peer::service::REMOVED;
use crate::peer::transport::Transport;
use crate::raft_types::{NodeId, TypeConfig};
use crate::status::{Member, Role};

/// Name of the file that lists the nodes which `recover` has removed.
const FILE: &str = "alone";
/// Longest such file, in bytes.
const FILE_BYTES_MAX: usize = 1024 * 1024;
/// Pause between two rounds of requests.
const PERIOD: Duration = Duration::from_secs(5);
/// How long one node may take to answer.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Round trips of one question: two connections, and the question itself.
const TRIPS: u32 = 5;
/// How long the first round waits until this node serves its peers.
const SERVED_TIMEOUT: Duration = Duration::from_secs(5);

/// The record that this node has continued alone, with the nodes that `recover` has removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RecoveryRecord {
    /// When it began to continue alone.
    pub(crate) since: Timestamp,
    /// The removed nodes with their addresses.
    pub(crate) without: Vec<(NodeId, String)>,
}

/// A node's answer to the question whether it still runs and decides.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryStatus {
    /// Its epoch.
    pub epoch: u64,
    /// Whether it can commit entries.
    pub decides: bool,
    /// When it began to continue alone, if it has.
    pub alone_since: Option<Timestamp>,
}

/// A node that has answered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunningNode {
    /// Its id.
    pub node: NodeId,
    /// Its address.
    pub address: String,
    /// Whether it has shown the certificate of a witness.
    pub is_witness: bool,
    /// Its answer. An error if something answers there, but not as a node does.
    pub answer: Result<RecoveryStatus, String>,
}

/// A full node that has answered as a node does, and a handle for further questions.
pub(crate) struct AnsweringNode {
    pub(crate) node: NodeId,
    pub(crate) status: RecoveryStatus,
    pub(crate) peer: PeerHandle,
}

impl RecoveryRecord {
    fn path(data_dir: &Path) -> PathBuf {
        data_dir.join(FILE)
    }

    /// Makes the record with `others`, which are removed now, and with the nodes that are already
    /// on the list.
    ///
    /// # Errors
    /// When there is a list that cannot be read.
    pub(crate) fn new(data_dir: &Path, since: Timestamp, others: Vec<Member>) -> io::Result<Self> {
        let before = Self::written(data_dir)?.map(|before| before.without).unwrap_or_default();
        let others = others.into_iter().map(|other| (other.id, other.address));
        let mut without: Vec<_> = others.chain(before).collect();
        without.sort_by_key(|(id, _)| *id);
        without.dedup_by_key(|(id, _)| *id);
        Ok(Self { since, without })
    }

    /// Reads the list from the file, if there is one. A file that cannot be read is an error,
    /// because without the list two clusters could continue.
    fn written(data_dir: &Path) -> io::Result<Option<Self>> {
        match std::fs::read(Self::path(data_dir)) {
            Ok(bytes) => {
                codec::decode::<Self, FILE_BYTES_MAX>(&bytes).map(Some).map_err(io::Error::other)
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Writes the list durably, before the nodes are removed.
    pub(crate) fn write(&self, data_dir: &Path) -> io::Result<()> {
        let bytes = codec::encode(self).map_err(io::Error::other)?;
        let mut file = File::create(Self::path(data_dir))?;
        file.write_all(&bytes)?;
        file.sync_all()?;
        File::open(data_dir)?.sync_all()
    }

    /// Reads the list from the file, if these nodes are removed in `state`. Otherwise a `recover`
    /// was interrupted before it removed them. Then this deletes the file, because it would seem
    /// true as soon as an administrator removes those nodes.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub(crate) fn read(data_dir: &Path, state: &State) -> io::Result<Option<Self>> {
        let Some(apart) = Self::written(data_dir)? else { return Ok(None) };
        let is_removed = |(node, _): &(NodeId, String)| state.nodes().is_removed(*node);
        let is_true = apart.without.iter().all(is_removed);
        if !is_true && let Err(error) = std::fs::remove_file(Self::path(data_dir)) {
            tracing::warn!(%error, "cannot remove the files of an interrupted `recover`");
        }
        Ok((is_true && !apart.without.is_empty()).then_some(apart))
    }

    /// Whether `me` gives way to `other`, which has continued alone, too.
    fn yields_to(&self, me: (u64, NodeId), node: NodeId, other: &RecoveryStatus) -> bool {
        let rank =
            |epoch: u64, since: Timestamp, node: NodeId| (epoch, Reverse(since), Reverse(node));
        let (epoch, id) = me;
        let is_before = |since| rank(other.epoch, since, node) > rank(epoch, self.since, id);
        other.decides && other.alone_since.is_some_and(is_before)
    }
}

impl Cluster {
    /// Returns the answer of this node.
    pub(crate) fn goes_on(&self) -> RecoveryStatus {
        let status = self.status();
        RecoveryStatus {
            epoch: self.inner.network.epoch(),
            decides: status.role != Role::Stopped && status.in_contact,
            alone_since: self.inner.apart.as_ref().map(|apart| apart.since),
        }
    }

    /// The other full nodes in `state` that answer.
    pub(crate) async fn answering_nodes(&self, state: &State) -> Vec<AnsweringNode> {
        let network = &self.inner.network;
        let Some(transport) = &self.inner.transport else { return Vec::new() };
        let others: Vec<_> = (state.nodes().iter())
            .filter(|(id, _)| *id != self.inner.node_id)
            .map(|(id, node)| Member { id, address: node.address.to_string() })
            .collect();
        let searched = self.inner.searched.load_full();
        let found = ask_all(network, transport, &others, &searched, false).await;
        let answering = |running: RunningNode| {
            let RunningNode { node, address, is_witness, answer } = running;
            let status = answer.ok().filter(|_| !is_witness)?;
            Some(AnsweringNode { node, status, peer: network.visit(node, &address)? })
        };
        found.into_iter().filter_map(answering).collect()
    }

    /// Whether this node has continued without `node`.
    pub(crate) fn was_recovered_without(&self, node: NodeId) -> bool {
        let apart = self.inner.apart.as_ref();
        apart.is_some_and(|apart| apart.without.iter().any(|(id, _)| *id == node))
    }

    /// Asks the removed nodes whether one of them has continued alone, too. If so, and if
    /// [`yields_to`](RecoveryRecord::yields_to) says so, this node stops deciding. With `first`, the others
    /// ask back before they answer.
    pub(crate) async fn check_split_brain(&self, first: bool) {
        let (Some(apart), Some(transport)) = (&self.inner.apart, &self.inner.transport) else {
            return;
        };
        if self.inner.network.is_fenced() {
            return;
        }
        let searched = self.inner.searched.load_full();
        let others =
            apart.without.iter().map(|(id, address)| Member { id: *id, address: address.clone() });
        let others: Vec<_> = others.collect();
        let network = &self.inner.network;
        let found = ask_all(network, transport, &others, &searched, first).await;
        let me = (network.epoch(), self.inner.node_id);
        for RunningNode { node, address, answer, .. } in found {
            let Ok(other) = answer else { continue };
            if apart.yields_to(me, node, &other) {
                network.yield_to_rival();
                tracing::error!(
                    address,
                    "node {node} was recovered before this one, so this one stops; run `watchword audit --lost`, then empty its data directory and let it join"
                );
                return;
            }
            if other.decides && other.alone_since.is_some() {
                tracing::warn!(
                    node,
                    address,
                    "split brain: another node was recovered too, and must stop"
                );
            }
        }
    }
}

/// Asks once, before this node decides anything. This first waits until the node serves its peers,
/// so that one of two nodes that start at the same moment finds the other.
pub(crate) async fn settle(cluster: &Cluster) {
    if cluster.inner.apart.is_some() && cluster.inner.transport.is_some() {
        drop(TypeConfig::timeout(SERVED_TIMEOUT, cluster.inner.served.notified()).await);
        cluster.check_split_brain(true).await;
    }
}

/// Asks again and again while the replica runs.
pub(crate) async fn keep(cluster: Cluster) {
    while cluster.inner.raft.metrics().borrow_watched().running_state.is_ok() {
        TypeConfig::sleep(PERIOD).await;
        cluster.check_split_brain(false).await;
    }
}

/// Asks `others`, which `recover` would remove, whether they run and decide anything. Returns only
/// those that answer.
#[compiled_here]
pub async fn running_nodes(
    options: &Options,
    others: &[Member],
    searched: &[String],
) -> Vec<RunningNode> {
    let network =
        Network::new(options, options.epoch, PeerPromises::new(BTreeMap::new()), Arc::default());
    match &options.transport {
        Some(transport) => ask_all(&network, transport, others, searched, false).await,
        None => Vec::new(),
    }
}

async fn ask_all(
    network: &Network,
    transport: &Transport,
    others: &[Member],
    searched: &[String],
    first: bool,
) -> Vec<RunningNode> {
    let recorded = others.iter().map(|other| (Some(other.id), &*other.address));
    let places = recorded.chain(searched.iter().map(|address| (None, &**address)));
    // With `first`, the other node asks back before it answers.
    let timeout = network.timeouts().for_unmeasured(TIMEOUT, if first { 2 * TRIPS } else { TRIPS });
    let asked = places.map(async |(expected, address)| {
        let asking = ask(network, transport, others, (expected, address), first);
        TypeConfig::timeout(timeout, asking).await.ok().flatten()
    });
    let answers: Vec<_> = asked.collect::<FuturesUnordered<_>>().collect().await;
    let mut found: Vec<_> = answers.into_iter().flatten().collect();
    found.sort_by_key(|one| (one.node, one.answer.is_err()));
    found.dedup_by_key(|one| one.node);
    found
}

/// Asks the node that answers at `address`. `expected` is the node that the record has there.
async fn ask(
    network: &Network,
    transport: &Transport,
    others: &[Member],
    (expected, address): (Option<NodeId>, &str),
    first: bool,
) -> Option<RunningNode> {
    let found = |node, answer| RunningNode {
        node,
        address: address.to_owned(),
        is_witness: network.kinds().is_witness(node),
        answer,
    };
    let node = match transport.identify(address).await {
        Ok(node) => others.iter().any(|other| other.id == node).then_some(node)?,
        // Something answers there, but one side does not accept the other's certificate.
        Err(error) if error.kind() == io::ErrorKind::InvalidData => {
            return Some(found(expected?, Err(error.to_string())));
        }
        Err(_) => return None,
    };
    let mut peer = network.visit(node, address)?;
    let answer = peer.goes_on(client::frame(&first).ok()?).await;
    let answer = answer.and_then(|answer| client::open::<RecoveryStatus>(answer.get_ref()));
    let answer = answer.or_else(|status| match epoch_of(status.metadata()) {
        // The answer is that the asking node was removed.
        Some(epoch) if status.message() == REMOVED => {
            Ok(RecoveryStatus { epoch, decides: true, alone_since: None })
        }
        _ => Err(status.message().to_owned()),
    });
    let believed = |other: RecoveryStatus| match network.obeys(node) {
        true => other,
        false => RecoveryStatus { epoch: network.epoch(), alone_since: None, ..other },
    };
    Some(found(node, answer.map(believed)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_two_exactly_one_gives_way() {
        let goes_on = |epoch, since| RecoveryStatus {
            epoch,
            decides: true,
            alone_since: Some(Timestamp(since)),
        };
        let apart = |since| RecoveryRecord { since: Timestamp(since), without: Vec::new() };
        // Epoch and time of node 1, the same of node 2, and who gives way.
        for (first, second, loser) in [
            ((1, 10), (1, 20), 2),
            ((1, 20), (1, 10), 1),
            ((1, 10), (1, 10), 2),
            ((1, 10), (2, 20), 1),
            ((3, 20), (2, 10), 2),
        ] {
            let yields = |mine: (u64, u64), id, other: (u64, u64), node| {
                apart(mine.1).yields_to((mine.0, id), node, &goes_on(other.0, other.1))
            };
            let ways = [yields(first, 1, second, 2), yields(second, 2, first, 1)];
            assert_eq!(ways, [loser == 1, loser == 2], "{first:?} {second:?}");
        }
        let ended = RecoveryStatus { decides: false, ..goes_on(9, 1) };
        assert!(!apart(10).yields_to((1, 1), 2, &ended));
        let survivor = RecoveryStatus { alone_since: None, ..goes_on(1, 1) };
        assert!(!apart(10).yields_to((1, 1), 2, &survivor), "it is told of the later epoch");
    }
}
