//! The leader's watch over known gateways: it records which have stopped working, and learns their habits.
//!
//! The rules are in [`GatewayJudge`]. An entry is written only when a fault begins or ends, and once an hour.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::time::Duration;

use futures::future::join_all;
use watchword_admin_kit::caller::peer::NodeTask;
use watchword_admin_kit::{Caller, LeaderTask, Result};
use watchword_auth::{
    ClusterTraffic, GatewayJudge, GatewayVerdict, Judgement, KnownGateway, TrafficReport,
    learnt_levels,
};
use watchword_base::{clock, compiled_here};
use watchword_core::command::{LearnGatewayHabits, RecordGatewayFaults};
use watchword_core::gateway::{GatewayFault, RadiusGateway};
use watchword_core::state::State;
use watchword_core::time::{HOUR_MS, Timestamp};

use super::fault_alert::OpenAlerts;

/// How long a node may take for its report, besides the round trips.
const REPORT_TIMEOUT: Duration = Duration::from_secs(5);
/// Gateways in one entry.
const BATCH_MAX: usize = 1_000;

/// The background task.
pub struct GatewayWatch {
    caller: Caller,
    /// What the previous look has found, and not recorded. A clock that leaps makes every gateway look silent once.
    suspects: BTreeSet<RadiusGateway>,
    /// The start of the latest hour that the habits include.
    learnt: Timestamp,
}

type FaultChanges = BTreeMap<RadiusGateway, Option<GatewayFault>>;

#[compiled_here]
impl LeaderTask for GatewayWatch {
    const INTERVAL: Duration = Duration::from_secs(20);
    const FAILURE: &str = "cannot record the state of the gateways";

    async fn step(&mut self) -> Result<()> {
        self.look().await
    }

    fn follow(&mut self) {
        self.suspects.clear();
        self.learnt = previous_hour(clock::now());
    }
}

impl GatewayWatch {
    /// The watch of the node of `caller`.
    pub fn new(caller: Caller) -> Self {
        Self { caller, suspects: BTreeSet::new(), learnt: Timestamp::default() }
    }

    /// Judges all gateways. A fault is recorded when two looks in a row have found it.
    pub async fn look(&mut self) -> Result<()> {
        let suspects = take(&mut self.suspects);
        let cluster = &self.caller.cluster;
        let state = cluster.state();
        let now = clock::now();
        if !state.rules().describes_gateways || !cluster.status().in_contact {
            return Ok(());
        }
        let known = KnownGateway::all(&state, now);
        let mut changes = retired(&state, &known);
        let mut moved = Vec::new();
        if !known.is_empty()
            && let Some(traffic) = self.collect(&state).await
        {
            let judge = GatewayJudge::new(&known, &traffic);
            let mut found = Vec::new();
            for it in &known {
                let lasting = judge.lasting_fault(it);
                let verdict = judge.verdict(it);
                if it.fault.is_some() && (lasting.is_none() || verdict == GatewayVerdict::Moved) {
                    changes.insert(it.gateway, None);
                }
                match verdict {
                    GatewayVerdict::Moved if !it.habits.is_empty() => moved.push(it.gateway),
                    GatewayVerdict::Failing(new) if is_news(&new, lasting) => found.push(new),
                    _ => {}
                }
            }
            self.confirm(found, &suspects, &state, &mut changes);
            self.learn(&known, &traffic).await?;
        }
        for moved in moved.chunks(BATCH_MAX).map(<[_]>::to_vec) {
            let command = LearnGatewayHabits { hour: now, levels: Vec::new(), moved };
            self.caller.replica.propose_alone(command.into()).await?;
        }
        for faults in Vec::from_iter(changes).chunks(BATCH_MAX).map(<[_]>::to_vec) {
            self.caller.replica.propose_alone(RecordGatewayFaults { faults }.into()).await?;
        }
        Ok(())
    }

    /// The traffic at all nodes that are up. `None`: one of them has not answered, and may have what is missing.
    async fn collect(&self, state: &State) -> Option<ClusterTraffic> {
        let caller = &self.caller;
        let node = caller.as_node();
        let down = caller.cluster.status().down();
        let others = state.nodes().full().map(|(id, _)| id);
        let others = others.filter(|id| *id != caller.node() && !down.contains(id));
        let asked = others.map(|id| node.query_packed(id, NodeTask::Traffic, REPORT_TIMEOUT));
        let reports: Option<Vec<TrafficReport>> = join_all(asked).await.into_iter().collect();
        let Some(mut reports) = reports else {
            tracing::debug!("a node has not reported its gateways; will retry");
            return None;
        };
        reports.push(caller.logins.observations.gateways.traffic.report());
        Some(ClusterTraffic::merge(&reports, clock::now()))
    }

    /// Adds those of `found` to `changes` that were `suspects` already, and remembers the others.
    fn confirm(
        &mut self,
        found: Vec<Judgement>,
        suspects: &BTreeSet<RadiusGateway>,
        state: &State,
        changes: &mut FaultChanges,
    ) {
        let now = clock::now();
        let faults = state.gateways().coverage.faults();
        let lasting = faults.filter(|(gateway, _)| !changes.contains_key(gateway));
        let mut alerts = OpenAlerts::of(lasting.map(|(_, fault)| fault));
        for judgement in found {
            if suspects.contains(&judgement.gateway) {
                changes.insert(judgement.gateway, Some(alerts.add(&judgement, now)));
            } else {
                self.suspects.insert(judgement.gateway);
            }
        }
    }

    async fn learn(&mut self, known: &[KnownGateway], traffic: &ClusterTraffic) -> Result<()> {
        let hour = previous_hour(traffic.now);
        if self.learnt == hour {
            return Ok(());
        }
        self.learnt = hour;
        for levels in learnt_levels(known, traffic, hour).chunks(BATCH_MAX).map(<[_]>::to_vec) {
            let command = LearnGatewayHabits { hour, levels, moved: Vec::new() };
            self.caller.replica.propose_alone(command.into()).await?;
        }
        Ok(())
    }
}

/// Ends the faults of gateways that were blocked, or have been gone for weeks.
fn retired(state: &State, known: &[KnownGateway]) -> FaultChanges {
    let mut changes: FaultChanges =
        state.gateways().coverage.faults().map(|(gateway, _)| (gateway, None)).collect();
    for it in known {
        changes.remove(&it.gateway);
    }
    changes
}

fn is_news(judgement: &Judgement, lasting: Option<&GatewayFault>) -> bool {
    judgement.is_certain && lasting.is_none_or(|fault| !fault.cause.is_like(judgement.cause))
}

fn previous_hour(now: Timestamp) -> Timestamp {
    now.minus_ms(now.0 % HOUR_MS + HOUR_MS)
}
