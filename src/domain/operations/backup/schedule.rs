//! The operations on the schedule of backups, and its alerts and gauges. All follow from the state,
//! so any node can say that another one has missed a backup.

use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{
    self as api, AlertCode, AlertView, BackupScheduleView, BackupsView, NodeBackupView,
    PASSPHRASE_BYTES_MIN,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::command::{ScheduleBackups, StopBackups};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_keys::Owner;

use crate::Backups;
use watchword_backup::backup_file::BackupError;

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
        Ok(BackupsView { schedule, nodes: views(&state, clock::now().max(state.time())) })
    }
}

#[compiled_here]
impl Handler<api::ScheduleBackups> for Backups {
    async fn handle(&self, caller: &Caller, op: api::ScheduleBackups) -> Result<()> {
        let api::BackupScheduleSpec { every_hours, keep, passphrase } = op.body;
        if passphrase.as_ref().is_some_and(|it| it.len() < PASSPHRASE_BYTES_MIN) {
            return Err(super::refused(BackupError::PassphraseShort).in_field("passphrase"));
        }
        let state = caller.state_for(api::ScheduleBackups::NEEDS).await?;
        // A new schedule begins with a backup, which pushes out the oldest one.
        if let Some(old) = state.backup_schedule()
            && (old.every_hours, old.keep) == (every_hours, keep)
            && passphrase.as_ref().is_none_or(|new| {
                // One that cannot be opened must stay replaceable.
                let held = caller.keys.open(Owner::BackupPassphrase, &old.passphrase);
                held.is_ok_and(|held| held.as_slice() == new.as_bytes())
            })
        {
            return caller.check(
                &state,
                &ScheduleBackups { every_hours, keep, passphrase: None, is_generated: false }
                    .into(),
            );
        }
        let sealed = passphrase.map(|it| caller.keys.seal(Owner::BackupPassphrase, it.as_bytes()));
        let schedule = ScheduleBackups {
            every_hours,
            keep,
            passphrase: sealed.transpose()?,
            is_generated: false,
        };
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

/// The gauges of this node's scheduled backups. There are none without a schedule.
pub fn backup_gauges(caller: &Caller) -> Vec<(&'static str, u64)> {
    let (state, node) = (caller.cluster.state(), caller.node());
    let Some(due) = state.backup_due(node) else { return Vec::new() };
    let backups = state.backups_of(node).cloned().unwrap_or_default();
    let written = backups.written.map_or(0, |written| written.time.seconds());
    vec![
        ("watchword_backup_last_success_timestamp_seconds", written),
        ("watchword_backup_failed", backups.failure.is_some().into()),
        ("watchword_backup_overdue", (clock::now().ms_since(due) > GRACE_MS).into()),
    ]
}

/// An alert for each node whose backup has failed or is overdue at `now`.
pub fn alerts_of_backups(state: &State, now: Timestamp) -> Vec<AlertView> {
    let alert = |NodeBackupView { node, due, is_overdue, failure, .. }| {
        let (code, text) = match failure {
            Some(why) => (
                AlertCode::BackupFailed,
                format!("The scheduled backup on node {node} failed: {why}."),
            ),
            None if is_overdue => {
                let text = format!("Node {node} missed the backup scheduled for {due}.");
                (AlertCode::BackupOverdue, text)
            }
            None => return None,
        };
        Some(code.about(node, text))
    };
    views(state, now).into_iter().filter_map(alert).collect()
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
        })
    });
    views.collect()
}
