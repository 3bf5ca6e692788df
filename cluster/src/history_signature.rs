//! Signatures of the history.
//!
//! The state of a node proves that its archive is whole. Somebody who takes over the node could
//! change both. So once in a while the leader has the members sign the digest of the history, each
//! with its own key, and the signatures of a majority become a record of their own. Nobody can make
//! them later without the keys of a majority. A witness has no history, so it does not count.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use watchword_archive::{LOST, Order};
use watchword_core::command::SignHistory;
use watchword_core::history::Digest;
use watchword_core::history::record::SignedDigest;
use watchword_core::id::ClusterId;
use watchword_core::state::State;

use crate::Cluster;
use crate::blocking::off_thread;
use crate::peer::client;
use crate::raft_types::TypeConfig;

/// Signs with the key of this node. `None` if it cannot.
pub type Signer = Arc<dyn Fn(&[u8]) -> Option<Vec<u8>> + Send + Sync>;

/// How often the task looks whether its replica still runs.
const LOOK: Duration = Duration::from_secs(1);
/// How long a member may take to sign.
const TIMEOUT: Duration = Duration::from_secs(3);
/// How long a member waits until it has the records that it signs.
const CATCH_UP: Duration = Duration::from_secs(1);

/// What the members sign: that the first `records` of the history of `cluster` have this digest.
pub fn statement(cluster: ClusterId, records: u64, digest: Digest) -> Vec<u8> {
    [b"watchword history 1", &cluster.0[..], &records.to_be_bytes(), &digest.0].concat()
}

impl Cluster {
    /// The digest of the first `records` in this node's archive, as far as its state confirms them.
    /// Blocks.
    pub fn digest_of_history(&self, records: u64) -> Option<Digest> {
        let begun = |state: &State| {
            let before = state.history().segments().take_while(|(first, _)| *first <= records);
            let whole = state.history().first_whole();
            // A thinned segment leads to no digest but its first.
            let is_known = |first: u64| first >= whole || first == records;
            before.last().filter(|(first, _)| is_known(*first) && records <= state.history().next())
        };
        let (first, segment) = self.look(begun)?;
        let (mut digest, mut next) = (segment.before, first);
        let see = |number, bytes: &[u8]| {
            if number != next || bytes == LOST {
                return ControlFlow::Break(());
            }
            digest = digest.after(bytes);
            next += 1;
            ControlFlow::Continue(())
        };
        self.inner.archive.visit(first..records, Order::OldestFirst, None, see).ok()?;
        (next == records).then_some(digest)
    }

    /// This node's signature, if its own archive has this digest.
    pub(crate) async fn sign_history(&self, records: u64, digest: Digest) -> Option<Vec<u8>> {
        let mut changes = self.changes();
        let caught_up = async {
            while self.look(|state| state.history().next()) < records {
                changes.changed().await.ok()?;
            }
            Some(())
        };
        TypeConfig::timeout(CATCH_UP, caught_up).await.ok()??;
        let one = self.clone();
        let confirmed = off_thread(move || one.digest_of_history(records)).await.ok()?;
        let cluster = self.look(|state| state.nodes().cluster());
        (confirmed == Some(digest))
            .then(|| (self.inner.sign)(&statement(cluster, records, digest)))
            .flatten()
    }

    /// Has a majority sign the history, if anything has happened since the last time.
    async fn have_history_signed(&self) {
        let status = self.status();
        if status.leader != Some(status.node_id) {
            return;
        }
        let (records, digest, signed, has_records) = self.look(|state| {
            let history = state.history();
            // After a restore, or when all have expired, no node has a record to compare.
            let has_records = history.first_whole() < history.next();
            (history.next(), history.digest(), history.signed(), has_records)
        });
        // The signatures are a record, too.
        if !has_records || records <= signed + 1 {
            return;
        }
        let voters = status.voters.iter().filter(|voter| !status.witnesses.contains(&voter.id));
        let voters: Vec<_> = voters.cloned().collect();
        // One site and a witness are a quorum, but cannot sign. The next signatures cover this time.
        let up = voters.iter().filter(|voter| status.up.contains(&voter.id)).count();
        if voters.len() < status.voters.len() && up <= voters.len() / 2 {
            return;
        }
        let mut signatures = Vec::new();
        if let Some(signature) = self.sign_history(records, digest).await {
            signatures.push((status.node_id, signature.into()));
        }
        for member in voters.iter().filter(|member| member.id != status.node_id) {
            let Some(mut peer) = self.inner.network.peer(member.id, &member.address) else {
                continue;
            };
            let Ok(request) = client::frame(&(records, digest)) else { continue };
            let timeout = self.timeouts().for_node(member.id, TIMEOUT, 2);
            let answer = TypeConfig::timeout(timeout, peer.sign_history(request)).await;
            if let Ok(Ok(answer)) = answer
                && let Ok(Some(signature)) = client::open::<Option<Vec<u8>>>(answer.get_ref())
            {
                signatures.push((member.id, signature.into()));
            }
        }
        if signatures.len() > voters.len() / 2 {
            let signed = SignedDigest { records, digest, signatures };
            // If this fails, the next signatures cover these records as well.
            drop(self.propose(SignHistory(signed).into()).await);
        } else {
            tracing::warn!(
                signatures = signatures.len(),
                "no majority has signed the history of logins and changes; see: watchword audit verify"
            );
        }
    }
}

/// Has the history signed every `period`, as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster, period: Duration) {
    let mut waited = Duration::ZERO;
    while cluster.inner.raft.metrics().borrow_watched().running_state.is_ok() {
        let pause = period.min(LOOK);
        TypeConfig::sleep(pause).await;
        waited += pause;
        if waited >= period {
            waited = Duration::ZERO;
            cluster.have_history_signed().await;
        }
    }
}
