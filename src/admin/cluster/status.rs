//! The condition of this node and its cluster.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::access::permission::Permission;
use watchword_core::command::FEATURE_LEVEL;
use watchword_core::time::Timestamp;

use crate::{Admin, AdminError, rfc3339};
use watchword_base::clock;
use watchword_keys::certificate::{Lapse, end};

/// A certificate that the node shows to others.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct CertificateView {
    /// The section of the node's file that names it, or `peers` for the one from the cluster's
    /// authority.
    pub name: String,
    /// When it expires.
    pub expires: String,
    /// When it expires, in milliseconds since 1970.
    pub expires_ms: u64,
    /// A warning if it expires soon, or has expired.
    pub warning: Option<String>,
}

/// Node and cluster as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct StatusView {
    /// This release.
    pub version: String,
    /// This node's id.
    pub node: u64,
    /// `leader`, `follower`, `learner`, `candidate` or `stopped`.
    pub role: String,
    /// The leader's id.
    pub leader: Option<u64>,
    /// The term.
    pub term: u64,
    /// Ids of the voters.
    pub voters: Vec<u64>,
    /// How many more voters may fail.
    pub failure_tolerance: usize,
    /// Ids of the members that do not answer, or have stopped.
    #[serde(default)]
    pub down: Vec<u64>,
    /// Whether this node can commit.
    pub ready: bool,
    /// Why it cannot.
    pub not_ready: Option<String>,
    /// Milliseconds by which its clock is ahead of the voters' median, once that is known.
    pub clock_error_ms: Option<i64>,
    /// Index of the latest checkpoint at which all voters that answer held the same state.
    pub states_equal_at: Option<u64>,
    /// Index of the first checkpoint at which another node's state differed from this node's.
    pub states_differ_at: Option<u64>,
    /// The problem of this node, if there is one.
    pub fault: Option<String>,
    /// Index of the last entry in the log.
    pub last_log: u64,
    /// Index of the last entry applied.
    pub applied: u64,
    /// Index of the last entry that the snapshot covers.
    pub snapshot: u64,
    /// The state's time.
    pub time: String,
    /// The problem with that time, and the remedy.
    #[serde(default)]
    pub time_problem: Option<String>,
    /// Users.
    pub users: usize,
    /// Devices.
    pub devices: usize,
    /// Clients.
    pub clients: usize,
    /// Attempts ever recorded.
    pub attempts: u64,
    /// The current feature level.
    pub feature_level: u32,
    /// The highest level that this node understands. If it is above the current one, an
    /// administrator must finish the upgrade.
    #[serde(default)]
    pub newest_feature_level: u32,
    /// Id of the data key.
    pub data_key: Option<String>,
    /// Data keys that this node's keyring file holds.
    pub data_keys_held: usize,
    /// Whether something may still be sealed under an earlier one.
    pub rekey_unfinished: bool,
    /// Revision of the settings.
    pub settings_revision: u64,
    /// The certificates that this node shows.
    #[serde(default)]
    pub certificates: Vec<CertificateView>,
    /// Room on the disk of its data directory, in bytes.
    #[serde(default)]
    pub disk_free_bytes: Option<u64>,
    /// What has lately failed at this node: directories, providers, gateways.
    #[serde(default)]
    pub alerts: Vec<crate::AlertView>,
}

impl Admin {
    /// Refuses a caller who may not see how the nodes are.
    ///
    /// # Errors
    /// Says what is missing.
    pub fn may_see_nodes(&self) -> Result<(), AdminError> {
        self.allow(Permission::SeeNodes)
    }

    /// The condition of the node and the cluster, as far as this node knows.
    pub fn status(&self) -> StatusView {
        let status = self.cluster.status();
        let state = self.cluster.state();
        StatusView {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            node: status.node_id,
            role: format!("{:?}", status.role).to_lowercase(),
            leader: status.leader,
            term: status.term,
            ready: status.is_ready(),
            not_ready: status.unready(),
            clock_error_ms: status.clock_error_ms,
            states_equal_at: status.equal_at,
            states_differ_at: status.differs_at,
            voters: status.voters.iter().map(|voter| voter.id).collect(),
            failure_tolerance: status.failure_tolerance(),
            down: status.down().into_iter().collect(),
            fault: status.fault,
            last_log: status.last_log.unwrap_or(0),
            applied: status.applied.unwrap_or(0),
            snapshot: status.snapshot.unwrap_or(0),
            time: rfc3339(state.time()),
            time_problem: self.cluster.time_problem(),
            users: state.user_count(),
            devices: state.device_count(),
            clients: state.clients().count(),
            attempts: state.attempts().next(),
            feature_level: state.feature_level(),
            newest_feature_level: FEATURE_LEVEL,
            data_key: state.data_keys().current.map(|key| key.to_string()),
            data_keys_held: self.keys.ids().len(),
            rekey_unfinished: !state.data_keys().is_settled,
            settings_revision: state.settings().revision(),
            certificates: self.certificates(),
            disk_free_bytes: (self.data_dir.as_ref())
                .and_then(|dir| rustix::fs::statvfs(dir).ok())
                .map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize)),
            alerts: self.own_alerts(&state),
        }
    }

    fn certificates(&self) -> Vec<CertificateView> {
        let of_peers = ("peers", end(&self.cluster.certificates()));
        let others = self.shown.iter().map(|(section, shown)| (*section, shown.end()));
        let view = |(name, end): (&str, Option<Timestamp>)| {
            let end = end?;
            Some(CertificateView {
                name: name.to_owned(),
                expires: rfc3339(end),
                expires_ms: end.0,
                warning: Lapse::of(end, clock::now()).map(|lapse| lapse.to_string()),
            })
        };
        [of_peers].into_iter().chain(others).filter_map(view).collect()
    }
}
