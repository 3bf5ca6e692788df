//! Backup folders of the nodes, and a restore from their journals.

use std::time::Duration;

use watchword_api::{self as api, BackupScheduleSpec};
use watchword_base::clock;
use watchword_cluster::MemoryDisk;
use watchword_keys::RecoveryKey;
use watchword_sim::backup::{BackupFolder, LiveStates};
use watchword_sim::cluster_setup::wait_until;

use super::outcome::Outcome as _;
use super::scene::Scene;

/// A healthy folder has every change that is this old.
const CHANGE_LAG_MAX: Duration = Duration::from_secs(1);

/// What the operator of a restore knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GapLength {
    /// When the cluster has stopped.
    Short,
    /// Nothing.
    Long,
}

impl Scene {
    /// Has this node write backups into a new folder, as `watchword serve` does.
    pub(crate) fn start_backups(&self) -> BackupFolder {
        let folder = BackupFolder::create(&self.world.setup).done();
        self.start_backups_into(&folder);
        folder
    }

    /// The same for a folder that exists.
    pub(crate) fn start_backups_into(&self, folder: &BackupFolder) {
        self.host().start_backups(folder);
    }

    /// Turns backups on, also after they were stopped, and waits for the first base.
    pub(crate) async fn schedule_backups(&self) -> BackupFolder {
        let body = BackupScheduleSpec { every_hours: 168, keep: 2, passphrase: None };
        self.perform(api::ScheduleBackups { body }).await.done();
        let folder = self.start_backups();
        self.wait_for_base().await;
        folder
    }

    /// Waits until this node has written a base for the current schedule.
    pub(crate) async fn wait_for_base(&self) {
        let node = self.node_id();
        let has_base = || {
            self.look(|state| {
                let written = state.backups_of(node).and_then(|it| it.written.as_ref());
                let revisions = written.zip(state.backup_schedule());
                revisions.is_some_and(|(written, schedule)| written.revision == schedule.revision)
            })
        };
        let waited = wait_until(has_base).await;
        let backups = self.look(|state| state.backups_of(node).cloned());
        assert!(waited.is_ok(), "no base is written: {backups:?}");
        assert_eq!(backups.and_then(|it| it.failure), None);
    }

    /// The current recovery key.
    pub(crate) fn recovery_key(&self) -> RecoveryKey {
        self.handles().recovery_key().done()
    }

    /// The index of the last entry in this node's state.
    pub(crate) fn applied(&self) -> u64 {
        *self.handles().cluster.changes().borrow()
    }

    /// Notes each state of this node in `live`, until the node stops.
    pub(crate) fn note_states(&self, live: &LiveStates) {
        let live = live.clone();
        let noting = self.host().spawn(async move |node| {
            let mut changes = node.cluster.changes();
            while changes.changed().await.is_ok() {
                let index = *changes.borrow();
                live.note(index, &node.cluster.state()).done();
            }
        });
        noting.expect("the node runs");
    }

    /// Destroys all nodes that are not [cut off](Self::cut_off) a second from now, and restores the cluster
    /// from `folder` on this scene's host. It keeps its identity, and has a new node id.
    pub(crate) async fn restore_from(&self, folder: &BackupFolder, gap: GapLength) {
        self.wait(CHANGE_LAG_MAX).await;
        let key = self.recovery_key();
        for node in self.kill_reachable().await {
            node.host().wipe();
        }
        let stopped_at = match gap {
            GapLength::Short => Some(clock::now()),
            GapLength::Long => None,
        };
        let folders = std::slice::from_ref(folder);
        let restoring =
            self.world.setup.restore_from_folders(self.host(), folders, &key, stopped_at);
        let report = restoring.await.expect("it is restored");
        assert!(report.log_problems.is_empty() && report.gap.doubts.is_empty(), "{report:?}");
        self.power_on().await;
        self.settle().await;
        let is_under_review = self.look(|state| state.is_under_review());
        assert_eq!(is_under_review, gap == GapLength::Long, "{report:?}");
    }

    /// Stops this node for a moment, and copies its disk.
    pub(crate) async fn copy_disk(&self) -> MemoryDisk {
        self.kill().await;
        let original = self.host().disk.borrow().clone();
        self.host().disk.replace(original.crash(0));
        self.power_on().await;
        self.settle().await;
        original.crash(0)
    }

    /// Starts this node again, from a `copy` of its disk. It need not become ready.
    pub(crate) async fn put_disk_back(&self, copy: MemoryDisk) {
        self.kill().await;
        self.host().disk.replace(copy);
        self.power_on().await;
    }
}
