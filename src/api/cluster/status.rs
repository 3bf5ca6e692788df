//! The status and the clocks of nodes.

use std::net::SocketAddr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Json;
use crate::{AlertCode, AlertView, LeasesView, SurvivalView};

operations! {
    tag: "Nodes";
    service: Nodes;

    /// Show the status of this node and the cluster.
    ShowStatus: GET "/status" {
        service: Overall,
        audience: Needs(SeeNodes),
        answer: Json<StatusView>,
    }

    /// Show the status of a node.
    ShowNode: GET "/members/{id}/status" {
        audience: Needs(SeeNodes),
        path: { id: u64 },
        answer: Json<StatusView>,
    }

    /// Show the nodes' clocks.
    ShowClocks: GET "/clock" {
        audience: Needs(SeeNodes),
        answer: Json<ClocksView>,
    }

    /// Accept the nodes' time.
    AcceptTime: POST "/clock" {
        audience: Needs(EditNodes),
        influence: Everybody,
        answer: Json<ClocksView>,
    }
}

/// Node and cluster as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct StatusView {
    /// This release.
    pub version: String,
    /// The ID of this node's cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
    /// This node's id.
    pub node: u64,
    /// Its name.
    #[serde(default)]
    pub name: Option<String>,
    /// Its site.
    #[serde(default)]
    pub site: Option<String>,
    /// Whether it is a witness. A witness knows nothing of users, keys and settings, so those fields
    /// are empty.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_witness: bool,
    /// `leader`, `follower`, `learner`, `candidate` or `stopped`.
    pub role: NodeRole,
    /// The leader's id.
    pub leader: Option<u64>,
    /// The term.
    pub term: u64,
    /// Ids of the voters.
    pub voters: Vec<u64>,
    /// How many more voters may fail.
    pub failure_tolerance: usize,
    /// Which sites may be lost. Absent at a witness, and at a node that has no state yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub survival: Option<SurvivalView>,
    /// The sites that may go on alone. Absent if there are none, and at a witness.
    #[serde(default, skip_serializing_if = "LeasesView::is_empty")]
    pub alone: LeasesView,
    /// Ids of the members that do not answer, or have stopped.
    #[serde(default)]
    pub down: Vec<u64>,
    /// Whether this node can decide logins: with the cluster, or alone as a deputy.
    pub ready: bool,
    /// Why it cannot.
    pub not_ready: Option<String>,
    /// The code of the alert that this raises.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_ready_code: Option<AlertCode>,
    /// How old its state is, in seconds, if it is cut off from the majority.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state_age_seconds: Option<u64>,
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
    /// How long its latest writes to the log took, in milliseconds. Absent while it is idle.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk_latency_ms: Option<u64>,
    /// What has lately failed at this node: directories, providers, gateways.
    #[serde(default)]
    pub alerts: Vec<AlertView>,
    /// How the directories that this node has asked are doing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub directories: Vec<crate::DirectoryHealthView>,
    /// The data that this node gets or sends so that a node catches up.
    #[serde(default)]
    #[schemars(skip_serializing_if = "Vec::is_empty")]
    pub transfers: Vec<DataTransferView>,
    /// Where this node answers gateways by RADIUS over UDP.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub radius: Vec<RadiusListenerView>,
    /// Where this node answers applications by LDAP.
    #[serde(default)]
    #[schemars(skip_serializing_if = "Vec::is_empty")]
    pub ldap: Vec<LdapListenerView>,
    /// Where this node answers programs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api: Option<ApiListenerView>,
    /// The certificate that it shows for HTTPS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub https: Option<crate::NodeHttpsView>,
    /// How far its own backups are. Absent while backups are off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<crate::NodeBackupStatus>,
    /// The sites or nodes on which some gateways depend. Only `GET /status` has this.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gateway_risks: Vec<crate::GatewayRisk>,
    /// What is on hold after a restore, until the review is finished. Only `GET /status` has this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore_review: Option<String>,
    /// The failover drill that runs. Only `GET /status` has this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drill: Option<crate::DrillView>,
}

/// The port at which a node serves the API.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ApiListenerView {
    /// `https://HOST:PORT`.
    pub url: String,
    /// Whether only the node's own host reaches it.
    pub is_local: bool,
    /// SHA-256 of the certificate that it shows, in hexadecimal.
    pub fingerprint: String,
}

/// A port at which a node answers RADIUS.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RadiusListenerView {
    /// The address or the name to enter in a gateway.
    pub host: String,
    /// The UDP port.
    pub port: u16,
    /// Whether `host` means the node only on its own host.
    pub is_local: bool,
}

/// A port at which a node answers LDAP.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LdapListenerView {
    /// Its URL, `ldap://HOST:PORT` or `ldaps://HOST:PORT`.
    pub url: String,
    /// The address and the port that the node has bound.
    #[schemars(with = "String")]
    pub address: SocketAddr,
    /// Whether it has TLS. With `ldap://`, that is StartTLS.
    pub has_tls: bool,
    /// Whether the node's certificate is valid for the host in the URL.
    pub is_certified: bool,
}

/// Data on its way from one node to another that lacks it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DataTransferView {
    /// `snapshot`, `log` or `archive`.
    pub kind: TransferredData,
    /// The node that sends.
    pub from: u64,
    /// The node that receives.
    pub to: u64,
    /// What has arrived: bytes of a snapshot, entries of the log, records of the archive.
    pub done: u64,
    /// What is needed in all, in the same unit.
    pub total: u64,
    /// The share that has arrived, from 0 to 100.
    pub percent: u64,
    /// The time left at the recent rate, if there is one.
    pub seconds_left: Option<u64>,
    /// How long nothing has arrived, if the transfer has stalled.
    pub stalled_seconds: Option<u64>,
    /// All of this in one line.
    pub summary: String,
}

state_words! {
    /// A node's role in Raft, as it says itself.
    NodeRole {
        /// It leads.
        Leader = "leader",
        /// It follows a leader, and votes.
        Follower = "follower",
        /// It follows a leader, and does not vote.
        Learner = "learner",
        /// It stands for election.
        Candidate = "candidate",
        /// It has stopped.
        Stopped = "stopped",
    }

    /// What a node gets to catch up.
    TransferredData {
        /// The state as a whole.
        Snapshot = "snapshot",
        /// Entries of the log.
        Log = "log",
        /// Records of logins and changes.
        Archive = "archive",
    }
}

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

/// The times of the clocks.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ClocksView {
    /// The clocks of this node and of the members that answer it, its own first.
    pub clocks: Vec<ClockView>,
    /// The members that do not answer.
    #[serde(default)]
    pub silent: Vec<u64>,
    /// The state's time. Everything that expires does so by this time.
    pub latest_entry: String,
    /// Why this node does not use its clock; `None` if it does.
    pub problem: Option<String>,
    /// What accepting this node's time does, if it is far ahead of the latest entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

/// The time of one node's clock.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ClockView {
    /// The node.
    pub node: u64,
    /// Its time.
    pub time: String,
}
