//! The operations on the schedule of backups, and its alerts and gauges. All follow from the state,
//! so any node can say that another one has missed a backup.

use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{
    self as api, Advice, AlertCode, AlertView, BackupScheduleView, BackupsView, NodeBackupView,
    Remedy,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::command::{ScheduleBackups, StopBackups};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_keys::{Owner, RecoveryKey};

use super::recovery_key::with_generated_key;
use super::recovery_point::{folder_loss, recovery_point};
use super::{check_passphrase, mirror};
use crate::Backups;

/// How long after its time a backup is overdue, in milliseconds. A restart takes less.
const GRACE_MS: u64 = 60 * 60 * 1000;

#[compiled_here]
impl Handler<api::ShowBackups> for Backups {
    async fn handle(&self, caller: &Caller, _: api::ShowBackups) -> Result<BackupsView> {
        let state = caller.state_for(api::ShowBackups::NEEDS).await?;
        let schedule = state.backup_schedule().map(|schedule| BackupScheduleView {
            every_hours: schedule.every_hours,
            keep: schedule.keep,
            since: rfc3339(schedule.since),
        });
        let nodes = views(&state, clock::now().max(state.time()));
        Ok(BackupsView { schedule, nodes, recovery_point: recovery_point(caller, &state).await })
    }
}

#[compiled_here]
impl Handler<api::ScheduleBackups> for Backups {
    async fn handle(&self, caller: &Caller, op: api::ScheduleBackups) -> Result<()> {
        let api::BackupScheduleSpec { every_hours, keep, passphrase } = op.body;
        let state = caller.state_for(api::ScheduleBackups::NEEDS).await?;
        let old = state.backup_schedule();
        // A key that cannot be opened must stay replaceable.
        let held =
            old.and_then(|old| caller.keys.open(Owner::BackupPassphrase, &old.passphrase).ok());
        let held = held.map(|held| RecoveryKey::from_passphrase(&held));
        let new = passphrase.filter(|new| !held.is_some_and(|held| held.matches(new.as_bytes())));
        let mut schedule =
            ScheduleBackups { every_hours, keep, passphrase: None, is_generated: false };
        match (new, old) {
            (Some(new), _) => {
                check_passphrase(caller, &new).await?;
                schedule.passphrase =
                    Some(caller.keys.seal(Owner::BackupPassphrase, new.as_bytes())?);
            }
            // A changed schedule would begin with a backup.
            (None, Some(old)) if (old.every_hours, old.keep) == (every_hours, keep) => {
                return caller.check(&state, &schedule.into());
            }
            (None, Some(_)) => {}
            (None, None) => schedule = with_generated_key(caller, every_hours, keep)?,
        }
        schedule.check_fields()?;
        caller.propose(schedule.into()).await
    }
}

#[compiled_here]
impl Handler<api::StopBackups> for Backups {
    async fn handle(&self, caller: &Caller, _: api::StopBackups) -> Result<()> {
        caller.propose(StopBackups {}.into()).await
    }
}

impl Backups {
    /// The gauges of this node's scheduled backups. There are none without a schedule.
    pub fn gauges(&self, caller: &Caller) -> Vec<(&'static str, u64)> {
        let state = caller.cluster.state();
        let Some(due) = state.backup_due(caller.node()) else { return Vec::new() };
        let backups = state.backups_of(caller.node()).cloned().unwrap_or_default();
        let written = backups.written.map_or(0, |written| written.time.seconds());
        let verified = backups.proved.map_or(0, Timestamp::seconds);
        let mut gauges = vec![
            ("watchword_backup_last_success_timestamp_seconds", written),
            ("watchword_backup_last_verified_timestamp_seconds", verified),
            ("watchword_backup_failed", backups.failure.is_some().into()),
            ("watchword_backup_overdue", (clock::now().ms_since(due) > GRACE_MS).into()),
        ];
        let loss = folder_loss(caller, &self.monitor.status());
        gauges.extend(loss.map(|seconds| ("watchword_backup_loss_seconds", seconds)));
        gauges
    }
}

/// The alerts about backups at `now`.
pub fn alerts_of_backups(state: &State, now: Timestamp) -> Vec<AlertView> {
    let Some(schedule) = state.backup_schedule() else { return Vec::new() };
    let nodes = views(state, now);
    let mut alerts: Vec<_> = nodes.iter().filter_map(base_alert).collect();
    alerts.extend(nodes.iter().filter_map(journal_alert));
    alerts.extend(mirror::alerts(state, now));
    if schedule.is_key_unsaved && nodes.iter().any(|node| node.written.is_some()) {
        let text = "The recovery key is not saved yet. Without it, no backup can be restored if all \
                    nodes are lost.";
        let advice = Advice::new(text, Remedy::SaveRecoveryKey);
        alerts.push(AlertCode::RecoveryKeyUnsaved.about("recovery key", advice));
    }
    alerts
}

fn base_alert(
    NodeBackupView { node, due, is_overdue, failure, .. }: &NodeBackupView,
) -> Option<AlertView> {
    if let Some(why) = failure {
        let text = format!("The scheduled backup on node {node} failed: {why}.");
        return Some(AlertCode::BackupFailed.about(node, text));
    }
    if !is_overdue {
        return None;
    }
    let text = format!("Node {node} missed the backup scheduled for {due}.");
    Some(AlertCode::BackupOverdue.about(node, text))
}

fn journal_alert(
    NodeBackupView { node, journal_failure, .. }: &NodeBackupView,
) -> Option<AlertView> {
    let why = journal_failure.as_ref()?;
    let text = format!(
        "The backup folder of node {node} lacks recent changes: {why}. Sign-ins are not affected."
    );
    Some(AlertCode::BackupJournalBehind.about(format!("{node} journal"), text))
}

fn views(state: &State, now: Timestamp) -> Vec<NodeBackupView> {
    let views = state.nodes().full().filter_map(|(id, node)| {
        let due = state.backup_due(id)?;
        let backups = state.backups_of(id).cloned().unwrap_or_default();
        let written = backups.written.as_ref();
        Some(NodeBackupView {
            node: id,
            name: node.name.as_deref().map(str::to_owned),
            written: written.map(|it| rfc3339(it.time)),
            file: written.map(|it| it.file.to_string()),
            bytes: written.map(|it| it.bytes),
            due: rfc3339(due),
            is_due: now >= due,
            is_overdue: now.ms_since(due) > GRACE_MS,
            failure: backups.failure.map(|(_, why)| why.to_string()),
            journal_failure: backups.journal_failure.map(|(_, why)| why.to_string()),
            verified: backups.proved.map(rfc3339),
        })
    });
    views.collect()
}
