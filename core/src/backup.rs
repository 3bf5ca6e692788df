//! The schedule of backups, and what each node has last done about it.
//!
//! Each full node writes its own files, so the backups outlive any one host. The state does not say
//! where: only the node's own file does.

use std::sync::Arc;

use crate::node::NodeId;
use crate::persistent_map::OrdMap;
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::{HOUR_MS, Timestamp};

/// How often the nodes write backups.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupSchedule {
    /// Hours from one backup to the next.
    pub every_hours: u32,
    /// How many backups each node keeps.
    pub keep: u32,
    /// The passphrase that encrypts them.
    pub passphrase: Sealed,
    /// When the schedule was last changed. The first backup is due then.
    pub since: Timestamp,
    /// Log index of that change.
    pub revision: u64,
    /// Whether the passphrase is a generated recovery key that nobody has typed back yet.
    pub is_key_unsaved: bool,
}

impl BackupSchedule {
    /// How long a backup is kept, in milliseconds.
    pub fn retention_ms(&self) -> u64 {
        u64::from(self.every_hours) * u64::from(self.keep) * HOUR_MS
    }
}

/// A backup that a node has written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenBackup {
    /// When.
    pub time: Timestamp,
    /// The revision of the schedule, whose passphrase opens it.
    pub revision: u64,
    /// Its path on the node's host.
    pub file: Arc<str>,
    /// Its length.
    pub bytes: u64,
}

/// The latest backups of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeBackups {
    /// The latest that it has written.
    pub written: Option<WrittenBackup>,
    /// When and why its latest try has failed. `None` if that has succeeded.
    pub failure: Option<(Timestamp, Arc<str>)>,
    /// When a restore from its folder has last arrived at the state of a new backup.
    pub proved: Option<Timestamp>,
    /// Since when and why its journal is behind. `None` if it keeps up.
    pub journal_failure: Option<(Timestamp, Arc<str>)>,
}

/// All that the state knows of scheduled backups.
#[derive(Clone, Default)]
pub(crate) struct Backups {
    pub(crate) schedule: Option<BackupSchedule>,
    pub(crate) nodes: OrdMap<NodeId, NodeBackups>,
    /// Whether an administrator has ever stopped them. Then they do not start by themselves.
    pub(crate) was_stopped: bool,
}

impl Backups {
    /// Forgets what the nodes have done, so that each writes a backup at `now`.
    pub(crate) fn restart(&mut self, now: Timestamp) {
        self.nodes = OrdMap::default();
        self.schedule.iter_mut().for_each(|schedule| schedule.since = now);
    }
}

impl State {
    /// The schedule of backups, if there is one.
    pub fn backup_schedule(&self) -> Option<&BackupSchedule> {
        self.backups.schedule.as_ref()
    }

    /// Whether a node should propose [`StartBackups`](crate::command::StartBackups).
    pub fn awaits_default_backups(&self) -> bool {
        self.rules().backs_up_continuously
            && self.backups.schedule.is_none()
            && !self.backups.was_stopped
    }

    /// The latest scheduled backups of a node.
    pub fn backups_of(&self, node: NodeId) -> Option<&NodeBackups> {
        self.backups.nodes.get(&node)
    }

    /// When the next backup of a node is due. `None` without a schedule, and for a witness.
    pub fn backup_due(&self, id: NodeId) -> Option<Timestamp> {
        let schedule = self.backup_schedule()?;
        let (_, node) = self.nodes.full().find(|(one, _)| *one == id)?;
        let written = self.backups_of(id).and_then(|backups| backups.written.as_ref());
        let Some(last) = written.filter(|last| last.revision == schedule.revision) else {
            return Some(schedule.since.max(node.admitted));
        };
        // A late backup does not move the later ones to another time of day.
        let interval_ms = u64::from(schedule.every_hours) * HOUR_MS;
        let intervals = last.time.ms_since(schedule.since).checked_div(interval_ms)? + 1;
        Some(schedule.since.plus_ms(intervals.saturating_mul(interval_ms)))
    }
}
