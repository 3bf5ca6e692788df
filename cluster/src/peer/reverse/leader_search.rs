//! Finds the leader for a node that only the members to which it offers connections can reach.
//!
//! Such a node may have missed a change of the voters. If one of the new ones leads, the leader
//! cannot tell it so. The voters that it remembers can.

use std::io;
use std::time::Duration;

use futures::future::join_all;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use tokio::sync::watch;
use watchword_base::error_chain::chain;

use super::link::{Link, Request, timed_out};
use super::offer::{Addresses, callers};
use crate::Cluster;
use crate::peer::listener::{Door, HANDSHAKE};
use crate::raft_types::{NodeId, TypeConfig};

/// Time between two searches.
const PERIOD: Duration = Duration::from_secs(2);

/// While this node hears no leader, publishes in `found` whom the other members take for it. Asks
/// the `contacts` until the log names the voters.
pub(super) async fn keep(door: Door, contacts: Addresses, found: watch::Sender<Addresses>) {
    let cluster = &door.cluster;
    loop {
        TypeConfig::sleep(PERIOD).await;
        let metrics = cluster.inner.raft.metrics().borrow_watched().clone();
        if cluster.in_contact(&metrics) {
            // The leader stays, because the log may not have come as far as its election.
            found.send_modify(|found| found.retain(|id, _| Some(*id) == metrics.current_leader));
            continue;
        }
        let mut members = callers(cluster).unwrap_or_else(|| contacts.clone());
        // A witness may be in the wrong hands, and must not choose where this node connects.
        members.retain(|id, _| !cluster.is_witness(*id));
        let answers = join_all(members.iter().map(|(id, address)| ask(&door, *id, address))).await;
        let leaders = answers.into_iter().flatten().filter(|(id, _)| *id != metrics.id);
        let leaders: Addresses = leaders.collect();
        if !leaders.is_empty() {
            found.send_replace(leaders);
        }
    }
}

async fn ask(door: &Door, node: NodeId, address: &str) -> Option<(NodeId, String)> {
    let answer = async {
        let mut link = door.link_to(node, address).await?;
        link.ask(Request::Leader).await?;
        TypeConfig::timeout(HANDSHAKE, link.receive_member()).await.map_err(timed_out)?
    };
    let note = |error: &io::Error| tracing::debug!(node, error = chain(error), "names no leader");
    answer.await.inspect_err(note).ok()
}

/// Names the leader on `link`, or closes it if this node knows none.
pub(super) async fn answer(cluster: &Cluster, mut link: Link) -> io::Result<()> {
    let leader = cluster.inner.raft.server_metrics().borrow_watched().current_leader;
    match leader.and_then(|id| Some((id, cluster.address_of(id)?))) {
        Some((id, address)) => link.send_member(id, &address).await,
        None => Ok(()),
    }
}
