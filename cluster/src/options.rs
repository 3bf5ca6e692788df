//! The options with which a replica is opened.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::{Config, SnapshotPolicy};
use tokio::runtime::Handle;
use watchword_core::data_key::DataKeys;
use watchword_core::mutant::Mutant;
use watchword_core::time::Timestamp;

use crate::history::TombstoneKeySource;
use crate::history_signature::Signer;
use crate::peer::round_trip::ROUND_TRIP_MAX;
use crate::peer::transport::Transport;
use crate::raft_types::NodeId;
use crate::storage::OpenError;
use crate::witness::kind::NodeKind;

/// Entries between two snapshots at most, unless the options name another number.
pub const SNAPSHOT_AFTER_ENTRIES: u64 = 400_000;
/// Entries that stay in the log behind a snapshot. A peer that was away for a moment gets these
/// instead of the whole state.
const LOG_TAIL_ENTRIES: u64 = 10_000;
/// Entries that go to a peer in one message at most.
const PAYLOAD_ENTRIES_MAX: u64 = 1_024;
/// Entries that are written to the log as one piece at most.
const BATCH_ENTRIES_MAX: u64 = 4_096;

/// Stores a key that another member hands to this node. Returns the reason if it cannot. May block.
pub type KeyStore = Arc<dyn Fn(&[u8]) -> Result<(), String> + Send + Sync>;

/// Encrypts data for a witness, under the current one of the data keys. The result must open only
/// for the same 16 bytes, which name the data's place in the log. It begins with the key's header
/// (see `KeyId::split`). Returns the reason if it cannot. Must not block.
pub type Sealer = Arc<dyn Fn(&DataKeys, [u8; 16], &[u8]) -> Result<Vec<u8>, String> + Send + Sync>;

/// The inverse of a [`Sealer`], under any key that this node has. The data may come from anywhere.
pub type Opener = Arc<dyn Fn([u8; 16], &[u8]) -> Result<Vec<u8>, String> + Send + Sync>;

/// Says whether a time server sets the system's clock; false if that is not known. May block.
pub type ClockSyncCheck = Arc<dyn Fn() -> bool + Send + Sync>;

/// Says how much simulated time it takes to apply one entry now.
pub type SimulatedProcessor = Arc<dyn Fn() -> Duration + Send + Sync>;

/// The source of the time.
pub(crate) type Clock = Arc<dyn Fn() -> Timestamp + Send + Sync>;

/// The options with which a replica is opened.
#[derive(Clone)]
pub struct Options {
    /// The node's data directory; the store lives in its subdirectory `raft`.
    pub data_dir: PathBuf,
    /// This node's id. It belongs to the store: another id is refused.
    pub node_id: NodeId,
    /// The clock that stamps proposals. This crate never reads the operating system's.
    pub clock: Clock,
    /// The lower bounds of the timing.
    pub timing: Timing,
    /// Entries between two snapshots. Without a number, the size of the state decides.
    pub snapshot_after_entries: Option<u64>,
    /// How peers are reached. Without it the node is alone.
    pub transport: Option<Transport>,
    /// Whether this node offers connections for good, because the others cannot connect to it.
    pub outbound_only: bool,
    /// How long a learner must have kept up before it votes.
    pub settle: Duration,
    /// Time between two comparisons of the members' states.
    pub checkpoint: Duration,
    /// How long all members must lack the same records of the history before these are given up.
    pub history_grace: Duration,
    /// The epoch in which this node joined the cluster.
    pub epoch: u64,
    /// Opens a node that was removed, only so that its data can be read.
    pub read_only: bool,
    /// A number that each run of a node has for itself, so that two processes that run as the same
    /// node can be told apart.
    pub instance: u64,
    /// The release, as other members show it.
    pub version: &'static str,
    /// Stores a key that another member hands out.
    pub keep_key: KeyStore,
    /// Whether this node is a witness. Its certificate must have the [`witness_name`] then.
    ///
    /// [`witness_name`]: crate::witness_name
    pub is_witness: bool,
    /// Seals what this node sends to a witness. A witness needs none.
    pub seal: Sealer,
    /// Opens what a witness sends to this node. A witness needs none.
    pub open: Opener,
    /// Signs the history with the key of this node.
    pub sign: Signer,
    /// Gives the key with which erased records of format 2 are sealed.
    pub tombstone_key: TombstoneKeySource,
    /// Asked when the clocks of a majority show a time that has leapt.
    pub is_synchronised: ClockSyncCheck,
    /// A runtime for Raft alone, so that heartbeats wait for no other work. Without one, Raft shares the
    /// runtime that opens the replica.
    pub raft_runtime: Option<Handle>,
    /// The processor of a simulated host, where computing takes no time by itself.
    pub processor: Option<SimulatedProcessor>,
}

impl Options {
    /// Options with the default timing.
    pub fn new(data_dir: impl Into<PathBuf>, node_id: NodeId, clock: Clock) -> Self {
        Self {
            data_dir: data_dir.into(),
            node_id,
            clock,
            timing: Timing::default(),
            snapshot_after_entries: None,
            transport: None,
            outbound_only: false,
            settle: Duration::from_secs(2),
            checkpoint: Duration::from_secs(60),
            history_grace: Duration::from_secs(3_600),
            epoch: 0,
            read_only: false,
            instance: next_instance(),
            version: env!("CARGO_PKG_VERSION"),
            keep_key: Arc::new(|_| Err("this node has no keyring".to_owned())),
            is_witness: false,
            seal: Arc::new(|_, _, _| Err("this node has no keyring".to_owned())),
            open: Arc::new(|_, _| Err("this node has no keyring".to_owned())),
            sign: Arc::new(|_| None),
            tombstone_key: Arc::new(|_| None),
            is_synchronised: Arc::new(|| false),
            raft_runtime: None,
            processor: None,
        }
    }

    /// The kind of this node.
    pub(crate) fn kind(&self) -> NodeKind {
        if self.is_witness { NodeKind::Witness } else { NodeKind::Full }
    }
}

/// Unique within this process only. A caller that has random numbers sets a better one.
fn next_instance() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    NEXT.fetch_add(1, Ordering::Relaxed)
}

impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("data_dir", &self.data_dir)
            .field("node_id", &self.node_id)
            .field("timing", &self.timing)
            .field("snapshot_after_entries", &self.snapshot_after_entries)
            .finish_non_exhaustive()
    }
}

/// The timing of heartbeats and elections. A follower refuses candidates for `election_max` after
/// its leader's last message, and then waits at least `election_min` before it campaigns itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// Time between two signs of life of an idle leader.
    pub heartbeat: Duration,
    /// A follower waits at least this long before it campaigns.
    pub election_min: Duration,
    /// A follower waits less than this before it campaigns.
    pub election_max: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        Self {
            heartbeat: Duration::from_millis(100),
            election_min: Duration::from_millis(300),
            election_max: Duration::from_millis(600),
        }
    }
}

impl Timing {
    /// This timing, or a longer one if `round_trip` needs it. TCP takes up to three round trips to
    /// repair a loss, and that silence must not cause an election. Heartbeats do not wait for each
    /// other, so they keep their interval.
    pub(crate) fn stretched(self, round_trip: Duration) -> Self {
        Self {
            heartbeat: self.heartbeat,
            election_min: self.election_min.max(round_trip),
            election_max: self.election_max.max(round_trip * 2),
        }
    }

    /// The timing that openraft gets. Its timers are off, but it also uses these values as
    /// time-outs: for the answer to a heartbeat, for a vote, and for the age of a quorum's answer
    /// when it takes a proposal. They cannot change while it runs, so they suit the longest round
    /// trip. The shorter limits are in `member::election` and `member::leader_quorum`.
    fn for_openraft(self) -> Self {
        if Mutant::FixedTiming.is_active() {
            return self;
        }
        let timeout = self.stretched(ROUND_TRIP_MAX).election_max + Duration::from_secs(1);
        // openraft demands that they ascend.
        let step = Duration::from_millis(1);
        Self { heartbeat: timeout, election_min: timeout + step, election_max: timeout + step * 2 }
    }
}

/// openraft's configuration.
pub(crate) fn config(options: &Options) -> Result<Config, OpenError> {
    let ms = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
    let timing = options.timing.for_openraft();
    let snapshot_after = options.snapshot_after_entries.unwrap_or(SNAPSHOT_AFTER_ENTRIES);
    let mut config = Config {
        cluster_name: "watchword".to_owned(),
        heartbeat_interval: ms(timing.heartbeat),
        election_timeout_min: ms(timing.election_min),
        election_timeout_max: ms(timing.election_max),
        // `member::election` has the timers, and knows which nodes must not campaign.
        enable_tick: false,
        enable_elect: false,
        // Otherwise a former leader campaigns when it starts, also a witness or an unfit node.
        enable_leader_restore: Some(false),
        // A follower that was sent a snapshot may have known that all of it is committed, without
        // having written it yet. A follower that has forgotten what it has acknowledged refuses by
        // itself, see `rollback_guard`.
        allow_log_reversion: Some(true),
        snapshot_policy: SnapshotPolicy::LogsSinceLast(snapshot_after),
        max_in_snapshot_log_to_keep: LOG_TAIL_ENTRIES.min(snapshot_after / 2),
        // If snapshots are frequent, as in tests, a peer that catches up still gets its entries in
        // several messages.
        max_payload_entries: PAYLOAD_ENTRIES_MAX.min(snapshot_after / 8).max(1),
        max_append_entries: Some(BATCH_ENTRIES_MAX),
        api_batch_capacity: Some(BATCH_ENTRIES_MAX),
        ..Config::default()
    };
    if options.is_witness {
        // It gets its snapshots from the leader. Entries behind one might need an earlier data key.
        (config.snapshot_policy, config.max_in_snapshot_log_to_keep) = (SnapshotPolicy::Never, 0);
    }
    config.validate().map_err(|error| OpenError::Timing(error.to_string()))
}
