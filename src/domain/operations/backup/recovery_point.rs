//! How much a restore would lose right now. The nodes are asked, because the state is too slow for that.

use std::net::IpAddr;

use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{
    self as api, BackupCopyKind, BackupCopyView, NodeBackupStatus, RecoveryPointView, StatusView,
};
use watchword_backup::BackupStatus;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::node::{Node, NodeId};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::mirror::{LAG_MS_MAX, mirrors};
use crate::Backups;

/// An idle node writes a frame every ten seconds. If it is silent for longer, its writer may hang.
const IDLE_MS_MAX: u64 = 15_000;

#[compiled_here]
impl Handler<api::ShowRecoveryPoint> for Backups {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ShowRecoveryPoint,
    ) -> Result<RecoveryPointView> {
        // This matters most when there is no quorum for a fresh read.
        Ok(recovery_point(caller, &caller.cluster.state()).await)
    }
}

impl Backups {
    /// This node's part of the recovery point. `None`: backups are off, or its writer has not started.
    pub fn own_status(&self, caller: &Caller, state: &State) -> Option<NodeBackupStatus> {
        state.backup_schedule()?;
        let status = self.monitor.status();
        Some(NodeBackupStatus {
            folder: status.folder.as_ref()?.path().display().to_string(),
            is_remote: status.is_remote,
            has_hook: status.has_hook,
            loss_seconds: folder_loss(caller, &status),
            mirrors: self.mirrors.statuses(caller, &status),
            failure: status.failure,
        })
    }
}

/// The seconds that this node's folder lacks. `None`: it cannot be restored yet.
pub(super) fn folder_loss(caller: &Caller, status: &BackupStatus) -> Option<u64> {
    let complete_until = status.complete_until?;
    let now = clock::now();
    if caller.cluster.cut_off_since().is_some() || now.ms_since(complete_until) > IDLE_MS_MAX {
        return Some(seconds_since(complete_until));
    }
    Some(seconds_since(status.behind_since.unwrap_or(now)))
}

/// Rounded up, and never zero: a change may be on its way.
pub(super) fn seconds_since(time: Timestamp) -> u64 {
    clock::now().ms_since(time).div_ceil(1000).max(1)
}

pub(super) async fn recovery_point(caller: &Caller, state: &State) -> RecoveryPointView {
    let schedule = state.backup_schedule();
    let statuses = if schedule.is_some() { caller.statuses(state).await } else { Vec::new() };
    let mut copies = Vec::new();
    for (id, node) in state.nodes().full().filter(|_| schedule.is_some()) {
        let status = statuses.iter().find(|status| status.node == id);
        let is_elsewhere =
            state.nodes().get(caller.node()).is_some_and(|own| host(own) != host(node));
        copies.extend(of_node(state, id, is_elsewhere, status.and_then(|it| it.backup.as_ref())));
    }
    copies.extend(of_mirrors(state, &statuses));
    let proved = state.nodes().full().filter_map(|(id, _)| state.backups_of(id)?.proved);
    RecoveryPointView {
        is_enabled: schedule.is_some(),
        is_key_unsaved: schedule.is_some_and(|schedule| schedule.is_key_unsaved),
        verified: proved.max().map(rfc3339),
        copies,
    }
}

/// A node's folder, and what its hook has copied.
fn of_node(
    state: &State,
    id: NodeId,
    is_elsewhere: bool,
    status: Option<&NodeBackupStatus>,
) -> Vec<BackupCopyView> {
    let is_remote = status.is_some_and(|status| status.is_remote);
    let name = state.nodes().get(id).and_then(|node| node.name.as_deref());
    let folder = BackupCopyView {
        kind: if is_remote { BackupCopyKind::Share } else { BackupCopyKind::Folder },
        id: id.to_string(),
        name: name.map_or_else(|| format!("node {id}"), str::to_owned),
        path: status.map(|status| status.folder.clone()),
        is_on_another_host: is_remote || is_elsewhere,
        loss_seconds: status.and_then(|status| status.loss_seconds),
    };
    if !status.is_some_and(|status| status.has_hook) {
        return vec![folder];
    }
    // Only the hook's result for a base is recorded.
    let backups = state.backups_of(id).filter(|backups| backups.failure.is_none());
    let copied = backups.and_then(|backups| backups.written.as_ref());
    let hook = BackupCopyView {
        kind: BackupCopyKind::Hook,
        path: None,
        is_on_another_host: true,
        loss_seconds: copied.map(|written| seconds_since(written.time)),
        ..folder.clone()
    };
    vec![folder, hook]
}

fn of_mirrors(state: &State, statuses: &[StatusView]) -> Vec<BackupCopyView> {
    let mut copies = Vec::new();
    for (id, key) in mirrors(state) {
        let id = id.to_string();
        let reports =
            statuses.iter().filter_map(|it| it.backup.as_ref()).flat_map(|it| &it.mirrors);
        let reported = reports.filter(|it| it.id == id).map(|it| it.loss_seconds).min();
        // The node that knew it may have restarted.
        let recorded = key.used.map(|used| seconds_since(used) + LAG_MS_MAX / 1000);
        copies.push(BackupCopyView {
            kind: BackupCopyKind::Mirror,
            id,
            name: key.label.to_string(),
            path: None,
            is_on_another_host: true,
            loss_seconds: reported.into_iter().chain(recorded).min(),
        });
    }
    copies
}

/// All loopback addresses are one host.
fn host(node: &Node) -> &str {
    let host = node.address.rsplit_once(':').map_or(&*node.address, |(host, _)| host);
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    if address.is_ok_and(|address| address.is_loopback()) { "localhost" } else { host }
}
