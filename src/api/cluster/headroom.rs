//! How many logins a second the cluster can take, and how many it has had to.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::Json;

operations! {
    tag: "Nodes";
    service: Nodes;

    /// Estimate how many logins a second the cluster can take, and find its busiest minute.
    ShowHeadroom: GET "/headroom" {
        audience: Needs(SeeNodes),
        answer: Json<HeadroomView>,
    }
}

/// The estimate, and the busiest minute.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HeadroomView {
    /// What limits the logins of the applications. The first is the lowest, and so the estimate for the
    /// cluster. Empty if this node is cut off, or no node is ready.
    pub limits: Vec<CapacityLimit>,
    /// The directories that are missing from `limits`: no node has asked them since it started.
    pub untimed_directories: Vec<String>,
    /// The nodes that count: full nodes that are ready, and have sent their measurements.
    pub nodes: Vec<u64>,
    /// The other full nodes.
    pub nodes_left_out: Vec<u64>,
    /// When the oldest of the measurements of processors was made. A node repeats its own at most once a
    /// minute.
    pub measured: Option<String>,
    /// The minute with the most logins in the last `days`; of several, the latest.
    pub busiest_minute: Option<BusiestMinute>,
    /// For how many days logins are kept.
    pub days: u64,
    /// Whether this node has read all logins. Until then it names no busiest minute.
    pub is_complete: bool,
}

/// One thing that each login needs, and how many logins a second it allows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CapacityLimit {
    /// What it is.
    pub kind: CapacityKind,
    /// The name of the directory, if it is one.
    pub directory: Option<String>,
    /// Logins a second, if the applications keep all nodes busy. Rounded down to two digits.
    pub per_second: u64,
    /// The same, if they all ask the node at which this limit is lowest.
    pub per_second_at_one_node: u64,
    /// How long it takes for one login at that node.
    pub microseconds: u64,
    /// For how many logins that node does it at the same time.
    pub at_once: u64,
    /// The share of the logins that is taken to need it.
    pub percent: u64,
}

/// What limits logins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum CapacityKind {
    /// Hashing the passwords that Watchword keeps.
    Passwords,
    /// Waiting for a directory. Its own servers may allow fewer logins.
    Directory,
    /// Waiting until a majority of the nodes has the login on disk.
    Log,
    /// The processor time for all else. Each node applies each login, so more nodes do not raise it.
    Processor,
}

/// The logins of one minute, accepted or refused. A login that took several attempts counts once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BusiestMinute {
    /// When it began.
    pub since: String,
    /// How many there were.
    pub logins: u64,
}
