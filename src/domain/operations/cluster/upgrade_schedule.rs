//! Finishes an upgrade that nobody finishes, because its security fixes stay off until then.
//!
//! Before the upgrade is finished, the log can hold only what the previous release reads. So the schedule is
//! stored among the incidents: they take any JSON, and a leader of the previous release drops one that is no
//! alert. A rollback therefore also cancels the schedule.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::json;
use watchword_admin_kit::{ActorContext, LeaderTask, Replica, Result};
use watchword_api::{Advice, AlertCode, AlertView, NodeRelease, Remedy};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::command::{EnableFeature, RecordIncidents};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::incident::Incident;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

use super::upgrade::releases;

/// The id of the incident that holds the schedule. Those of alerts are digests.
pub const SCHEDULE_ID: u64 = 0;
/// How long administrators can roll back after the last node was upgraded.
const ROLLBACK_DAYS: u64 = 7;
/// An upgrade that is finished within this time raises no alert.
const QUIET_MS: u64 = 3_600_000;
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// An unfinished upgrade.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schedule {
    /// When a leader first ran the new release.
    since: Timestamp,
    /// `None`: some node still runs an earlier release.
    pub(super) deadline: Option<Deadline>,
}

/// When the upgrade finishes. That cannot be undone, so the wall clock alone does not decide it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Deadline {
    pub(super) at: Timestamp,
    measured: Timestamp,
    pub(super) postponed_by: Option<String>,
}

impl Schedule {
    pub fn of(state: &State) -> Option<Self> {
        serde_json::from_str(&stored(state)?.alert).ok()
    }

    /// The alert about it.
    pub fn alert(&self, state: &State, now: Timestamp) -> Option<AlertView> {
        if state.feature_level() >= FEATURE_LEVEL || now.ms_since(self.since) < QUIET_MS {
            return None;
        }
        let next = match &self.deadline {
            None => "Upgrade the remaining nodes.".to_owned(),
            Some(deadline) if deadline.at <= now => {
                "It finishes automatically once all nodes respond.".to_owned()
            }
            Some(deadline) => format!(
                "It finishes automatically at {}, unless an owner postpones it. After that, you \
                 cannot roll back.",
                rfc3339(deadline.at)
            ),
        };
        let text = format!("The upgrade is not finished, so some security fixes are off. {next}");
        Some(AlertCode::UpgradeUnfinished.about("", Advice::new(text, Remedy::FinishUpgrade)))
    }

    /// The command that stores it in place of the one in `state`.
    pub fn record(&self, state: &State) -> RecordIncidents {
        let incident = Incident {
            alert: json!(self).to_string().into(),
            since: self.since,
            // This orders the versions, so a former leader cannot undo a postponement.
            occurrences: stored(state).map_or(0, |it| it.occurrences).saturating_add(1),
            is_active: true,
            deliveries: Vec::new(),
        };
        RecordIncidents { removed: Vec::new(), changed: vec![(SCHEDULE_ID, incident)] }
    }
}

impl Deadline {
    pub(super) fn in_days(days: u64, state: &State) -> Self {
        Self {
            at: clock::now().plus_ms(days * DAY_MS),
            measured: state.history().measured().plus_ms(days * DAY_MS),
            postponed_by: None,
        }
    }

    fn has_passed(&self, state: &State) -> bool {
        self.at <= clock::now() && self.measured <= state.history().measured()
    }
}

/// Keeps the schedule, and finishes the upgrade when it is due.
pub struct UpgradeFinisher {
    replica: Replica,
}

#[compiled_here]
impl LeaderTask for UpgradeFinisher {
    const INTERVAL: Duration = CHECK_INTERVAL;
    const FAILURE: &str = "cannot check the upgrade; will retry";

    async fn step(&mut self) -> Result<()> {
        self.check().await
    }
}

impl UpgradeFinisher {
    pub fn new(replica: Replica) -> Self {
        Self { replica }
    }

    /// Takes the next step, if one is due.
    ///
    /// # Errors
    /// When the cluster cannot be read or changed.
    #[compiled_here]
    pub async fn check(&self) -> Result<()> {
        let known = self.replica.cluster.state();
        if known.feature_level() >= FEATURE_LEVEL {
            return self.remove_schedule(&known).await;
        }
        self.replica.cluster.ask_members().await;
        let nodes = releases(&self.replica.cluster);
        let state = self.replica.state().await?;
        let old = Schedule::of(&state);
        let mut new = old.clone().unwrap_or(Schedule { since: clock::now(), deadline: None });
        if nodes.iter().any(is_outdated) {
            new.deadline = None;
        } else if nodes.iter().all(|node| node.feature_level.is_some()) {
            let deadline = new.deadline.get_or_insert(Deadline::in_days(ROLLBACK_DAYS, &state));
            if deadline.has_passed(&state) {
                return self.finish().await;
            }
        }
        if old.as_ref() == Some(&new) {
            return Ok(());
        }
        self.replica.propose_alone(new.record(&state).into()).await
    }

    async fn finish(&self) -> Result<()> {
        let command = EnableFeature { level: FEATURE_LEVEL }.into();
        let signed =
            ActorContext::node(self.replica.node()).sign(&self.replica.cluster, command)?;
        self.replica.propose_alone(signed).await?;
        tracing::info!(level = FEATURE_LEVEL, "finished the upgrade automatically");
        Ok(())
    }

    async fn remove_schedule(&self, state: &State) -> Result<()> {
        if stored(state).is_none() {
            return Ok(());
        }
        let removal = RecordIncidents { removed: vec![SCHEDULE_ID], changed: Vec::new() };
        self.replica.propose_alone(removal.into()).await
    }
}

fn stored(state: &State) -> Option<&Incident> {
    let (_, incident) = state.incidents().find(|(id, _)| *id == SCHEDULE_ID)?;
    Some(incident)
}

fn is_outdated(node: &NodeRelease) -> bool {
    node.feature_level.is_some_and(|level| level < FEATURE_LEVEL)
}
