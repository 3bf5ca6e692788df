//! The promises of the members to this node, so that it can remind them.
//!
//! An old copy of a data directory has an equally old sidecar. So a node that runs on such a copy
//! cannot notice by itself that it has forgotten votes and entries. Therefore each member remembers
//! what every other member has acknowledged to it, also after a restart, and repeats this in each
//! call and in each answer to the health poll. A node that has forgotten a promise neither votes nor
//! follows under its id any more, because a majority may have relied on that promise.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::oneshot;
use tonic::metadata::{Binary, MetadataMap, MetadataValue};
use watchword_core::format::codec;
use watchword_core::mutant::Mutant;

use crate::Cluster;
use crate::log::medium::{Medium, RecoveredStore, StoreRequest};
use crate::log::sidecar::Marks;
use crate::raft_types::{LogId, Membership, NodeId, Vote};

/// Name of the promise in the metadata of a call and of an answer.
const PROMISED: &str = "watchword-promised-bin";
/// Memory that decoding one may claim.
const PROMISE_MEMORY_MAX: usize = 4096;

impl Marks {
    /// Whether a store that holds `found` still has what was promised.
    ///
    /// An entry that was acknowledged under one vote must still be there under that vote. Under a
    /// later vote, another leader may have replaced it; then it was never committed.
    pub(crate) fn are_kept_by(&self, found: Self) -> bool {
        let promised = self.vote.map(|vote| vote.leader_id);
        let voted = found.vote.map(|vote| vote.leader_id);
        voted > promised
            || (voted == promised && found.last >= self.last)
            || Mutant::AcceptRolledBack.is_active()
    }
}

/// The promises of this node to others.
pub(crate) struct OwnPromises {
    /// The promises from before the start, as the store had them.
    at_start: Marks,
    /// The promises since the start, by the node that has asked.
    since: PeerPromises,
}

impl OwnPromises {
    /// The promises of a node that starts with what was `recovered`.
    pub(crate) fn new(recovered: &RecoveredStore) -> Self {
        let last = recovered.last.max(recovered.covered());
        let at_start = Marks { vote: recovered.vote, last };
        Self { at_start, since: PeerPromises::default() }
    }

    /// Notes what is about to be acknowledged to `node`.
    pub(crate) fn note(&self, node: NodeId, vote: Vote, last: Option<LogId>) {
        self.since.note(node, vote, last);
    }

    /// Whether this node remembers what `node` says that it has promised. What the log holds by now
    /// does not count: another leader may have sent the forgotten entries again.
    fn knows(&self, node: NodeId, promised: Marks) -> bool {
        promised.are_kept_by(self.at_start) || promised.are_kept_by(self.since.of(node))
    }
}

/// The promises of each member to this node. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct PeerPromises(Arc<Mutex<PromiseTable>>);

#[derive(Default)]
struct PromiseTable {
    now: BTreeMap<NodeId, Marks>,
    written: BTreeMap<NodeId, Marks>,
}

impl PeerPromises {
    /// The promises that were read from the disk.
    pub(crate) fn new(written: BTreeMap<NodeId, Marks>) -> Self {
        Self(Arc::new(Mutex::new(PromiseTable { now: written.clone(), written })))
    }

    /// Notes that `node` has acknowledged the vote, and under it the log up to `last`.
    pub(crate) fn note(&self, node: NodeId, vote: Vote, last: Option<LogId>) {
        let new = Marks { vote: Some(vote), last };
        let mut remembered = self.remembered();
        let known = remembered.now.entry(node).or_default();
        if !new.are_kept_by(*known) {
            *known = new;
        }
    }

    /// Whether such an acknowledgement of `node` would promise nothing new.
    pub(crate) fn includes(&self, node: NodeId, vote: Vote, last: Option<LogId>) -> bool {
        Marks { vote: Some(vote), last }.are_kept_by(self.of(node))
    }

    /// Returns the promises of `node`.
    fn of(&self, node: NodeId) -> Marks {
        self.remembered().now.get(&node).copied().unwrap_or_default()
    }

    /// Encodes the promises of `node`, for the metadata of a call to it or of an answer.
    pub(crate) fn reminder(&self, node: NodeId) -> Option<MetadataValue<Binary>> {
        let promised = self.of(node);
        promised.vote?;
        codec::encode(&promised).ok().map(|bytes| MetadataValue::from_bytes(&bytes))
    }

    /// Queues the promises of the `members`, if one has changed, to be written with the next group.
    pub(crate) fn write(&self, medium: &Medium, members: &Membership) {
        let promises = {
            let mut remembered = self.remembered();
            remembered.now.retain(|id, _| members.get_node(id).is_some());
            if remembered.now == remembered.written {
                return;
            }
            remembered.written = remembered.now.clone();
            remembered.now.clone()
        };
        // Nobody waits for the result: a store that fails reports that by itself.
        let (done, _) = oneshot::channel();
        medium.submit(StoreRequest::Remember { promises, done });
    }

    fn remembered(&self) -> MutexGuard<'_, PromiseTable> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Cluster {
    /// Whether this node still remembers what `node` says that it has promised. If not, it says so
    /// and stops. If `node` is a witness, it only stops working with that one.
    pub(crate) fn keeps(&self, node: NodeId, promised: Option<Marks>) -> bool {
        let Some(promised) = promised.filter(|promised| !self.inner.given.knows(node, *promised))
        else {
            return true;
        };
        if !self.inner.network.obeys(node) {
            let problem = "ignoring a witness that reports an acknowledgement unknown to this node; if this \
             node's data is outdated, replace this node; otherwise replace the witness";
            drop(self.inner.network.boundary().refusal(node, problem, promised));
            return false;
        }
        let (me, found) = (self.inner.node_id, self.inner.given.at_start);
        self.inner.network.note_forgotten(format!(
            "this node's data is outdated: it acknowledged {promised} to node {node}, but \
             started with {found}. If node {me} is running elsewhere, this is an old copy: shut \
             it down. Otherwise run `watchword replace {me} --yes` on another node, empty this \
             node's data directory and join again"
        ));
        false
    }
}

impl fmt::Display for Marks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.last, self.vote) {
            (Some(last), Some(vote)) => {
                write!(f, "entry {} in term {}", last.index, vote.leader_id.term)
            }
            (None, Some(vote)) => write!(f, "a vote in term {}", vote.leader_id.term),
            (Some(last), None) => write!(f, "entry {}", last.index),
            (None, None) => f.write_str("nothing"),
        }
    }
}

/// Returns the promises of this node, as the other end remembers them.
pub(crate) fn reminded(metadata: &MetadataMap) -> Option<Marks> {
    let bytes = metadata.get_bin(PROMISED)?.to_bytes().ok()?;
    codec::decode::<Marks, PROMISE_MEMORY_MAX>(&bytes).ok()
}

/// Adds the reminder to `metadata`, for the node that gets it.
pub(crate) fn remind(metadata: &mut MetadataMap, reminder: Option<MetadataValue<Binary>>) {
    if let Some(reminder) = reminder {
        metadata.insert_bin(PROMISED, reminder);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::block::log_id;

    fn marks(term: u64, node: NodeId, last: Option<(u64, u64)>) -> Marks {
        let last = last.map(|(term, index)| log_id(term, 1, index));
        Marks { vote: Some(Vote::new(term, node)), last }
    }

    #[test]
    fn a_promise_is_kept_under_its_vote_and_may_be_replaced_under_a_later_one() {
        let promised = marks(4, 1, Some((4, 100)));
        for (found, is_kept) in [
            (marks(4, 1, Some((4, 100))), true),
            (marks(4, 1, Some((4, 101))), true),
            (marks(4, 1, Some((4, 99))), false),
            (marks(4, 1, Some((3, 400))), false),
            (marks(5, 2, Some((4, 90))), true),
            (marks(4, 2, None), true),
            (marks(3, 1, Some((3, 200))), false),
            (Marks::default(), false),
        ] {
            assert_eq!(promised.are_kept_by(found), is_kept, "{found:?}");
        }
        assert!(Marks::default().are_kept_by(Marks::default()), "nothing was promised");
        assert!(!marks(4, 1, None).are_kept_by(marks(3, 2, Some((3, 9)))), "a vote alone counts");
    }

    #[test]
    fn the_latest_promise_is_remembered() {
        let promises = PeerPromises::default();
        assert!(promises.reminder(2).is_none());
        let told = || {
            let mut metadata = MetadataMap::new();
            remind(&mut metadata, promises.reminder(2));
            reminded(&metadata)
        };
        for (term, index, kept) in [(4, 7, (4, 7)), (4, 9, (4, 9)), (4, 8, (4, 9)), (3, 50, (4, 9))]
        {
            promises.note(2, Vote::new(term, 1), Some(log_id(term, 1, index)));
            assert_eq!(told(), Some(marks(kept.0, 1, Some(kept))));
        }
        promises.note(2, Vote::new(5, 3), None);
        assert_eq!(told(), Some(marks(5, 3, None)));
    }
}
