//! One replica of the replicated state: openraft on sled.
//!
//! A [`Cluster`] is a cheap handle to this node's replica. Commands go in through
//! [`Cluster::propose`], are written to the log of a quorum, and come out applied, in the same
//! order on every node. DESIGN.md says what survives which failure, and why.
//!
//! Begin with `open`, then `propose`, `read` and `state_machine`. The folders:
//!
//! * `log`: the Raft log and its snapshots; `storage`: the store on sled below them
//! * `peer`: connections and calls between nodes
//! * `transfer`: how a node gets the snapshot, the log and the archive, also over a slow link
//! * `member`: who is a member, who leads, and who is fit to serve
//! * `site`: who should vote and lead, and which losses the cluster survives
//! * `time`: whether this node may trust its clock
//! * `witness`: a member that stores and votes, and can read nothing
//!
//! `timeouts` says how long any of them waits for another node, and `runtime` which threads run it.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use arc_swap::ArcSwap;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use watchword_core::State;

mod blocking;
mod cut_off;
mod disk_latency;
mod history;
mod history_folder;
mod history_signature;
mod history_upkeep;
mod log;
mod member;
mod open;
mod options;
pub mod peer;
mod propose;
mod raft_types;
mod read;
mod readiness;
mod runtime;
mod site;
mod speed;
mod state_machine;
mod status;
mod storage;
mod store_erasure;
#[cfg(test)]
mod tests;
mod time;
mod timeouts;
mod transfer;
mod witness;

pub use blocking::off_thread;
pub use history::{HistoryKey, TombstoneKeySource, read_record};
pub use history_folder::{SavedSegment, SavedSegments, set_aside_archives};
pub use history_signature::{Signer, statement};
pub use log::dump::{Dump, DumpedEntry, DumpedSnapshot, EntryContent, Members, dump};
pub use log::memory_disk::{InspectedEntry, MemoryDisk};
pub use log::tail::{LogTail, TailEntries};
pub use member::address_check::AddressError;
pub use member::health_poll::PeerHealth;
pub use member::leader_transfer::TransferError;
pub use member::left_behind::LeftBehindError;
pub use member::quorum_check::QuorumCheck;
pub use member::recovery::{
    SurvivingStore, create_from, create_in_memory_from, note_lost_nodes, recover,
    recover_in_memory, remains,
};
pub use member::split_brain::{RecoveryStatus, RunningNode, running_nodes};
pub use open::{NoLeader, ServeError, ShutdownError, SnapshotFailed};
pub use options::{
    ClockSyncCheck, KeyStore, Opener, Options, SNAPSHOT_AFTER_ENTRIES, Sealer, SimulatedProcessor,
    Timing,
};
pub use peer::cert_verifier::verify_ignoring_dates;
pub use peer::key_distribution::KeyDistributionError;
pub use peer::listener::GuestProtocol;
pub use peer::message::read_as_every_message;
pub use peer::remote_management::ManagementError;
pub use peer::transport::{
    Bearer, Caller, ConnectionMark, Credentials, Transport, TransportError, is_witness_certificate,
    node_name, witness_name,
};
pub use propose::{ProposeError, Proposed};
pub use raft_types::NodeId;
pub use read::ReadError;
pub use readiness::{NotReady, NotReadyCause};
pub use site::distance::Distances;
pub use site::survival::{Advice, SiteSurvival, Survival};
pub use status::{Member, Role, Status};
pub use storage::OpenError;
pub use transfer::progress::{DataKind, DataTransfer};
pub use watchword_archive::{Defect, DefectKind, Error as HistoryError, Order, Verification};
pub use witness::keys::KeyStillNeeded;
pub use witness::kind::NodeKind;

/// A handle to this node's replica. Clones are cheap and share it.
#[derive(Clone)]
pub struct Cluster {
    inner: Arc<Inner>,
}

struct Inner {
    raft: raft_types::Raft,
    runtimes: runtime::Runtimes,
    view: Arc<state_machine::AppliedState>,
    medium: log::medium::Medium,
    log: log::raft_log::LogStore,
    archive: watchword_archive::Archive,
    spool: transfer::spool::Spool,
    /// The call by which missing records come, between two batches.
    fetch: tokio::sync::Mutex<Option<transfer::archive::Fetch>>,
    /// The votes and entries that this replica has acknowledged.
    given: member::rollback_guard::OwnPromises,
    clock: options::Clock,
    node_id: NodeId,
    proposer: propose::Proposer,
    network: peer::client::Network,
    contact: Arc<member::leader_contact::LeaderContact>,
    /// Whether an administrator has taken this node out of service.
    drained: AtomicBool,
    /// Whether it is being shut down. Then openraft no longer answers its peers.
    stopping: AtomicBool,
    /// Held while leadership is handed over.
    hand_over: tokio::sync::Mutex<()>,
    halt: member::leader_transfer::ProposalGate,
    /// The nodes that `recover` has removed, if this node has continued alone.
    apart: Option<member::split_brain::RecoveryRecord>,
    left_behind: member::left_behind::LeftBehind,
    /// Closed when openraft has dropped the state machine.
    applying: watch::Receiver<()>,
    /// Notified when this node serves its peers.
    served: tokio::sync::Notify,
    /// Further addresses at which this node looks for silent members.
    searched: ArcSwap<Vec<String>>,
    transport: Option<Transport>,
    /// Whether this node offers connections, and who holds them.
    offering: Option<peer::reverse::Offering>,
    holders: peer::reverse::Holders,
    survey: Arc<member::health_poll::HealthPoll>,
    /// There if this node is a witness.
    sealed_store: Option<witness::store::SealedStore>,
    arriving: transfer::sealed::receiver::Arriving,
    refused: witness::interim::RefusedCandidates,
    read_rounds: read::ReadRounds,
    last_contact: cut_off::LastContact,
    version: &'static str,
    instance: u64,
    keep_key: KeyStore,
    sign: history_signature::Signer,
    tombstone_key: TombstoneKeySource,
    is_synchronised: ClockSyncCheck,
}

impl Cluster {
    /// Shows the state as this node knows it. It may be old, but never goes back. No entry is
    /// applied while `look` runs. So `look` should take microseconds, and must not call this again,
    /// nor [`Cluster::status`].
    pub fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        self.inner.view.look(look)
    }

    /// A copy of the state that does not change. Making it costs nothing, but while it is kept,
    /// each change copies what it touches. Code that runs on every login uses [`Cluster::look`]
    /// instead.
    pub fn state(&self) -> State {
        self.look(State::clone)
    }

    /// Starts `task` on the runtime of Raft. The peers must be served there, on a listener that the task
    /// itself registers.
    pub fn spawn_with_raft(
        &self,
        task: impl Future<Output = ()> + Send + 'static,
    ) -> JoinHandle<()> {
        self.inner.runtimes.spawn_on_raft(task)
    }

    /// The id of the cluster. `None`: this replica has no network.
    pub fn id(&self) -> Option<watchword_core::id::ClusterId> {
        self.inner.transport.as_ref().map(Transport::cluster)
    }

    /// The number of this node.
    pub fn node_id(&self) -> NodeId {
        self.inner.node_id
    }

    /// Index of the last entry that [`Cluster::look`] shows, for readers that wait for a change.
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.inner.view.changes()
    }
}

impl fmt::Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cluster").field("node_id", &self.inner.node_id).finish_non_exhaustive()
    }
}
