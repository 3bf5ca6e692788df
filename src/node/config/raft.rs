//! The section `[raft]`: the timing of the consensus.

use std::time::Duration;

use serde::Deserialize;

/// `[raft]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct RaftConfig {
    /// The lower bounds of the timing, unless they are given below. The timing in use follows the
    /// measured round trips.
    pub profile: Profile,
    /// How often the leader sends a heartbeat.
    #[serde(with = "humantime_serde")]
    pub heartbeat: Option<Duration>,
    /// The shortest silence of the leader after which a node starts an election.
    #[serde(with = "humantime_serde")]
    pub election_min: Option<Duration>,
    /// The longest such silence.
    #[serde(with = "humantime_serde")]
    pub election_max: Option<Duration>,
    /// How long a new node must keep up with the leader before it may vote.
    #[serde(with = "humantime_serde")]
    pub promote_after: Duration,
    /// After how many entries a node takes a snapshot and deletes old entries. Without it, the size of
    /// the state decides.
    pub snapshot_after: Option<u64>,
    /// How often the nodes compare their states, if anything has changed.
    #[serde(with = "humantime_serde")]
    pub compare_every: Duration,
}

impl Default for RaftConfig {
    fn default() -> Self {
        Self {
            profile: Profile::Lan,
            heartbeat: None,
            election_min: None,
            election_max: None,
            promote_after: Duration::from_secs(2),
            snapshot_after: None,
            compare_every: Duration::from_secs(60),
        }
    }
}

/// A set of lower bounds for the timing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Profile {
    /// The shortest timing. It suits any distance.
    Lan,
    /// For links that often stall for seconds. The nodes then need longer to notice that the leader
    /// is down.
    Wan,
}

impl RaftConfig {
    /// Heartbeat, and shortest and longest election timeout.
    pub fn timing(&self) -> [Duration; 3] {
        let [heartbeat, min, max] = match self.profile {
            Profile::Lan => [100, 300, 600],
            Profile::Wan => [300, 1_200, 2_400],
        }
        .map(Duration::from_millis);
        [
            self.heartbeat.unwrap_or(heartbeat),
            self.election_min.unwrap_or(min),
            self.election_max.unwrap_or(max),
        ]
    }
}
