//! What a node knows of one directory, and of the other nodes' way to it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use watchword_base::clock;
use watchword_core::directory::Directory;
use watchword_core::id::DirectoryId;
use watchword_core::node::NodeId;
use watchword_core::time::Timestamp;
use watchword_directory::{Condition, Diagnosis, Directories, DirectoryError};

/// Probes in a row that must succeed before sign-ins leave a helper, because a directory may flap.
const PROBES_TO_RETURN: u8 = 3;
/// Rounds in a row in which another node must be better before this one steps back. Reports are up to two
/// rounds old, so for that long each node may take another for better.
const ROUNDS_TO_STEP_BACK: u8 = 3;
/// How often a sign-in tries a directory about which probes say nothing.
const TRIAL_INTERVAL: Duration = Duration::from_secs(30);
/// How long a failure counts if nothing confirms it. A node that has stepped back gets no sign-ins.
const FAILURE_LIFETIME: Duration = Duration::from_secs(60);

/// How one directory is doing, as one node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectoryHealth {
    /// The directory.
    pub directory: DirectoryId,
    /// What the node has last seen.
    pub condition: Condition,
    /// Since when.
    pub since: Timestamp,
    /// The error behind the condition. It is empty if there is none.
    pub reason: String,
    /// Whether the latest probe has failed. If not, only a sign-in has, or the directory is coming back.
    pub is_confirmed: bool,
    /// See [`Diagnosis::is_stalled`].
    pub is_stalled: bool,
    /// The node that asks the directory instead.
    pub helper: Option<NodeId>,
}

/// What a node knows of the directories that it has asked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeReport {
    /// Whether the node can decide sign-ins, apart from its directories.
    pub is_ready: bool,
    /// The directories.
    pub directories: Vec<DirectoryHealth>,
}

impl NodeReport {
    /// The directories whose users cannot sign in at the node.
    fn unserved(&self) -> BTreeSet<DirectoryId> {
        let is_unserved = |it: &&DirectoryHealth| {
            it.condition == Condition::Rejected
                || (it.condition.needs_help() && it.helper.is_none())
        };
        self.directories.iter().filter(is_unserved).map(|it| it.directory).collect()
    }

    /// Whether this node serves all that `other` does, and also `directory`. Among any nodes, at least one
    /// has none that is better, so they never all step back.
    fn is_better_than(&self, other: &Self, directory: DirectoryId) -> bool {
        let own = self.unserved();
        let others = other.unserved();
        self.is_ready
            && own.is_subset(&others)
            && others.contains(&directory)
            && !own.contains(&directory)
    }

    /// How good a helper the node is for `directory`; lower is better. `None`: it is none.
    fn rank(&self, directory: DirectoryId) -> Option<u8> {
        match self.directories.iter().find(|it| it.directory == directory)?.condition {
            Condition::Reachable => Some(0),
            Condition::Unknown => Some(1),
            Condition::Busy => Some(2),
            Condition::Rejected
            | Condition::Unreachable
            | Condition::CertificateError
            | Condition::Misconfigured => None,
        }
    }
}

/// Where a request goes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Route {
    Direct,
    Helper,
    /// The directory is down and nobody helps. The request finds out only whether it is back already.
    ShortTry,
}

/// The knowledge about one revision of a directory.
pub(super) struct Tracker {
    pub(super) id: DirectoryId,
    pub(super) directory: Directory,
    record: watch::Sender<Record>,
    /// When the latest probe ended, by the monotonic clock. It is locked while one runs.
    pub(super) probed: tokio::sync::Mutex<Option<Duration>>,
}

struct Record {
    diagnosis: Diagnosis,
    since: Timestamp,
    /// When a failure was last seen or tried again, by the monotonic clock.
    checked: Duration,
    is_confirmed: bool,
    good_probes: u8,
    is_monitored: bool,
    /// The latest reports of the other nodes, in the order in which they first came: the nearest first.
    peers: Vec<(NodeId, NodeReport)>,
    /// Whether each other node has had its time to report.
    has_asked_peers: bool,
    worse_rounds: u8,
    /// The client whose connections go through helpers.
    tunnelled: Option<Arc<Directories>>,
}

impl Record {
    fn needs_help(&self) -> bool {
        self.diagnosis.condition.needs_help()
    }

    fn age(&self) -> Duration {
        clock::monotonic().saturating_sub(self.checked)
    }

    fn helper(&self, directory: DirectoryId, except: &[NodeId]) -> Option<NodeId> {
        let peers = self.peers.iter().filter(|(node, _)| !except.contains(node));
        let ranked = peers.filter_map(|(node, report)| Some((report.rank(directory)?, *node)));
        ranked.min_by_key(|(rank, _)| *rank).map(|(_, node)| node)
    }

    fn set(&mut self, diagnosis: Diagnosis) {
        if diagnosis.condition != self.diagnosis.condition {
            self.since = clock::now();
        }
        if !diagnosis.condition.needs_help() || !self.needs_help() {
            self.is_confirmed = false;
            self.worse_rounds = 0;
        }
        self.diagnosis = diagnosis;
        self.checked = clock::monotonic();
        self.good_probes = 0;
    }
}

impl Tracker {
    pub(super) fn new(id: DirectoryId, directory: Directory) -> Self {
        let record = Record {
            diagnosis: UNKNOWN,
            since: clock::now(),
            checked: clock::monotonic(),
            is_confirmed: false,
            good_probes: 0,
            is_monitored: false,
            peers: Vec::new(),
            has_asked_peers: false,
            worse_rounds: 0,
            tunnelled: None,
        };
        Self { id, directory, record: watch::Sender::new(record), probed: Default::default() }
    }

    pub(super) fn timeout(&self) -> Duration {
        Duration::from_millis(self.directory.kind.timeout_ms())
    }

    pub(super) fn health(&self) -> DirectoryHealth {
        let record = self.record.borrow();
        DirectoryHealth {
            directory: self.id,
            condition: record.diagnosis.condition,
            since: record.since,
            reason: record.diagnosis.reason.clone(),
            is_confirmed: record.is_confirmed,
            is_stalled: record.diagnosis.is_stalled,
            helper: if record.needs_help() { record.helper(self.id, &[]) } else { None },
        }
    }

    pub(super) fn needs_help(&self) -> bool {
        self.record.borrow().needs_help()
    }

    /// Whether a probe has found that no server can be used.
    pub(super) fn is_down(&self) -> bool {
        self.record.borrow().is_confirmed
    }

    pub(super) fn steps_back(&self) -> bool {
        let record = self.record.borrow();
        record.worse_rounds >= ROUNDS_TO_STEP_BACK && record.helper(self.id, &[]).is_none()
    }

    /// The error of a request that does not wait for the directory.
    pub(super) fn error(&self) -> DirectoryError {
        DirectoryError::Unavailable {
            directory: self.directory.name.clone(),
            reason: self.record.borrow().diagnosis.reason.clone(),
            is_of_request: false,
            has_lost_password: false,
        }
    }

    /// Where the next request goes.
    pub(super) fn route(&self) -> Route {
        let mut route = Route::Direct;
        if !self.needs_help() {
            return route;
        }
        self.record.send_if_modified(|record| {
            if record.age() >= TRIAL_INTERVAL {
                record.checked = clock::monotonic();
            } else if record.helper(self.id, &[]).is_some() {
                route = Route::Helper;
            } else if record.is_confirmed {
                route = Route::ShortTry;
            }
            false
        });
        route
    }

    /// The best helper that is not among `asked`. When an outage has just begun, waits for one.
    pub(super) async fn next_helper(&self, asked: &[NodeId]) -> Option<NodeId> {
        let mut changes = self.record.subscribe();
        let is_known = |record: &Record| {
            record.has_asked_peers
                || !record.is_monitored
                || record.helper(self.id, asked).is_some()
        };
        let record = changes.wait_for(is_known).await.ok()?;
        record.helper(self.id, asked)
    }

    /// The client whose connections go through helpers. `new` is kept until the outage is over.
    pub(super) fn tunnelled(&self, new: Directories) -> Arc<Directories> {
        let mut client = Arc::new(new);
        self.record.send_if_modified(|record| {
            if record.is_monitored {
                client = record.tunnelled.get_or_insert_with(|| client.clone()).clone();
            }
            false
        });
        client
    }

    /// A server has answered a request of this node.
    pub(super) fn note_answer(&self) {
        if self.record.borrow().diagnosis.condition != Condition::Reachable {
            self.record.send_modify(|record| record.set(Diagnosis::REACHABLE));
        }
    }

    /// A request has failed. Its error is that of the last server only, so a probe knows better. And
    /// requests that pile up in front of a directory that is down do not make it busy.
    pub(super) fn note_failure(&self, diagnosis: Diagnosis) {
        self.record.send_modify(|record| {
            let is_milder = record.needs_help() && !diagnosis.condition.needs_help();
            if !record.is_confirmed && !is_milder {
                record.set(diagnosis);
            }
        });
    }

    /// A probe has ended. `None`: it says nothing.
    pub(super) fn note_probe(&self, result: Option<Diagnosis>) {
        self.record.send_modify(|record| match result {
            Some(failure) if failure.condition.needs_help() => {
                record.set(failure);
                record.is_confirmed = true;
            }
            Some(success) if record.needs_help() => {
                record.is_confirmed = false;
                record.good_probes += 1;
                if record.good_probes >= PROBES_TO_RETURN {
                    record.set(success);
                }
            }
            Some(success) => {
                // A directory that is busy, or rejects the service account, still answers probes.
                let is_unknown = record.diagnosis.condition == Condition::Unknown;
                if is_unknown || record.age() >= FAILURE_LIFETIME {
                    record.set(success);
                }
            }
            None => {
                record.is_confirmed = false;
                let has_failed = record.diagnosis.condition != Condition::Reachable;
                if has_failed && record.age() >= FAILURE_LIFETIME {
                    record.set(UNKNOWN);
                }
            }
        });
    }

    /// Whether the caller must start the monitor.
    pub(super) fn begin_monitoring(&self) -> bool {
        self.record.send_if_modified(|record| {
            let begins = record.needs_help() && !record.is_monitored;
            record.is_monitored |= begins;
            begins
        })
    }

    /// The monitor has ended, so the reports would grow old.
    pub(super) fn end_monitoring(&self) {
        self.record.send_modify(|record| {
            record.is_monitored = false;
            record.peers.clear();
            record.has_asked_peers = false;
            record.worse_rounds = 0;
            record.tunnelled = None;
        });
    }

    pub(super) fn note_peer(&self, node: NodeId, report: NodeReport) {
        self.record.send_modify(|record| {
            match record.peers.iter_mut().find(|(known, _)| *known == node) {
                Some((_, known)) => *known = report,
                None => record.peers.push((node, report)),
            }
        });
    }

    /// Does not count on `node` until it reports again.
    pub(super) fn forget_peer(&self, node: NodeId) {
        self.record.send_modify(|record| record.peers.retain(|(known, _)| *known != node));
    }

    /// All `peers` have been asked. `own` is this node's report, if the directory matters to RADIUS clients.
    pub(super) fn end_round(&self, peers: &[NodeId], own: Option<&NodeReport>) {
        self.record.send_modify(|record| {
            record.peers.retain(|(node, _)| peers.contains(node));
            record.has_asked_peers = true;
            let is_worse = own.is_some_and(|own| {
                record.peers.iter().any(|(_, peer)| peer.is_better_than(own, self.id))
            });
            record.worse_rounds = if is_worse { record.worse_rounds.saturating_add(1) } else { 0 };
        });
    }
}

const UNKNOWN: Diagnosis = Diagnosis::new(Condition::Unknown, String::new());
