//! The condition of this node and its cluster.

use std::path::Path;

use rustls::pki_types::CertificateDer;
use watchword_admin_kit::Caller;
use watchword_admin_kit::freshness::age_of;
use watchword_api::{
    CertificateView, DataTransferView, LeasesView, NodeRole, StatusView, TransferredData,
};
use watchword_base::clock::{self, rfc3339};
use watchword_cluster::{Cluster, DataKind, DataTransfer, Role};
use watchword_core::format::FEATURE_LEVEL;
use watchword_keys::certificate::{ExpiryWarning, end};

use super::{readiness, site};

/// The size of the data directory's file system, if it can be read.
pub fn disk_size_bytes(caller: &Caller) -> Option<u64> {
    file_system_bytes(caller.host.data_dir.as_deref()?)
}

pub(super) fn file_system_bytes(dir: &Path) -> Option<u64> {
    rustix::fs::statvfs(dir).ok().map(|disk| disk.f_blocks.saturating_mul(disk.f_frsize))
}

/// The part of the status that the replica knows, without keys and fronts. A witness has no more.
pub fn replica_status(cluster: &Cluster, data_dir: Option<&Path>) -> StatusView {
    let status = cluster.status();
    let state = cluster.state();
    let own = state.nodes().get(status.node_id);
    let voters: Vec<_> = status.voters.iter().map(|voter| voter.id).collect();
    StatusView {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        cluster_id: cluster.id().map(|id| id.to_string()),
        node: status.node_id,
        name: own.and_then(|own| own.name.as_deref()).map(Into::into),
        site: own.and_then(|own| own.site.as_deref()).map(Into::into),
        is_witness: cluster.runs_as_witness(),
        role: match status.role {
            Role::Leader => NodeRole::Leader,
            Role::Follower => NodeRole::Follower,
            Role::Learner => NodeRole::Learner,
            Role::Candidate => NodeRole::Candidate,
            Role::Stopped => NodeRole::Stopped,
        },
        leader: status.leader,
        term: status.term,
        ready: status.is_ready(),
        not_ready: status.unready(),
        not_ready_code: status.not_ready.as_ref().map(|it| readiness::code_of(it.cause)),
        state_age_seconds: cluster.cut_off_since().map(|time| age_of(time).as_secs()),
        clock_error_ms: status.clock_error_ms,
        states_equal_at: status.equal_at,
        states_differ_at: status.differs_at,
        survival: site::view(&cluster.survival(), state.nodes(), &voters),
        alone: LeasesView::default(),
        voters,
        // A node that the leader cannot reach may still reach all others.
        failure_tolerance: if status.in_contact { status.failure_tolerance() } else { 0 },
        down: status.down().into_iter().collect(),
        fault: status.fault,
        last_log: status.last_log.unwrap_or(0),
        applied: status.applied.unwrap_or(0),
        snapshot: status.snapshot.unwrap_or(0),
        time: rfc3339(state.time()),
        time_problem: cluster.time_problem(),
        users: state.user_count(),
        devices: state.device_count(),
        clients: state.clients().count(),
        attempts: state.attempts().next(),
        feature_level: state.feature_level(),
        newest_feature_level: FEATURE_LEVEL,
        data_key: state.data_keys().current.map(|key| key.to_string()),
        data_keys_held: 0,
        rekey_unfinished: !state.data_keys().is_settled,
        settings_revision: state.settings().revision(),
        certificates: certificate("peers", &cluster.certificates()).into_iter().collect(),
        disk_free_bytes: data_dir
            .and_then(|dir| rustix::fs::statvfs(dir).ok())
            .map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize)),
        disk_latency_ms: cluster.disk_latency().map(clock::in_ms),
        alerts: Vec::new(),
        transfers: status.transfers.iter().map(transfer).collect(),
        directories: Vec::new(),
        radius: Vec::new(),
        ldap: Vec::new(),
        api: None,
        https: None,
        backup: None,
        gateway_risks: Vec::new(),
        restore_review: None,
        drill: None,
    }
}

pub fn certificate(name: &str, chain: &[CertificateDer<'static>]) -> Option<CertificateView> {
    let end = end(chain)?;
    Some(CertificateView {
        name: name.to_owned(),
        expires: rfc3339(end),
        expires_ms: end.0,
        warning: ExpiryWarning::of(chain, clock::now()).map(|lapse| lapse.to_string()),
    })
}

fn transfer(transfer: &DataTransfer) -> DataTransferView {
    DataTransferView {
        kind: match transfer.kind {
            DataKind::Snapshot => TransferredData::Snapshot,
            DataKind::Log => TransferredData::Log,
            DataKind::Archive => TransferredData::Archive,
        },
        from: transfer.from,
        to: transfer.to,
        done: transfer.done,
        total: transfer.total,
        percent: transfer.percent(),
        seconds_left: transfer.time_left.map(|left| left.as_secs()),
        stalled_seconds: transfer.stalled.map(|stalled| stalled.as_secs()),
        summary: transfer.to_string(),
    }
}

/// A node with less room on its disk needs attention, in bytes.
pub const DISK_BYTES_MIN: u64 = 512 * 1024 * 1024;
