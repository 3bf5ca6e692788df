//! Starts, stops and shows failover drills.

use std::cmp::Reverse;
use std::sync::Arc;

use watchword_admin_kit::gateway::{drill_summary, rounded_seconds};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, DrillSpec, DrillView, GatewayResultView, StatusView};
use watchword_base::{clock, compiled_here};
use watchword_cluster::Status;
use watchword_core::Refusal;
use watchword_core::command::{StartDrill, StopDrill};
use watchword_core::gateway::{DrillVerdict, GatewayResult, RadiusGateway};
use watchword_core::node::{NodeId, is_same_site};
use watchword_core::state::State;

use super::redundancy::node_label;
use crate::Gateways;

#[compiled_here]
impl Handler<api::StartDrill> for Gateways {
    async fn handle(&self, caller: &Caller, op: api::StartDrill) -> Result<DrillView> {
        let state = caller.state_for(api::StartDrill::NEEDS).await?;
        let statuses = caller.statuses(&state).await;
        caller.propose(plan(&state, &caller.cluster.status(), &statuses, &op.body)?.into()).await?;
        latest(&caller.cluster.state())
    }

    async fn recall(&self, caller: &Caller, _: api::StartDrill) -> Result<DrillView> {
        latest(&caller.state().await?)
    }
}

#[compiled_here]
impl Handler<api::StopDrill> for Gateways {
    async fn handle(&self, caller: &Caller, _: api::StopDrill) -> Result<DrillView> {
        let state = caller.state_for(api::StopDrill::NEEDS).await?;
        let drill = state.gateways().drills.latest().ok_or(Refusal::DrillNotRunning)?.number;
        caller.propose(StopDrill { drill }.into()).await?;
        with_results(&caller.cluster.state(), drill)
    }
}

#[compiled_here]
impl Handler<api::ListDrills> for Gateways {
    async fn handle(&self, caller: &Caller, _: api::ListDrills) -> Result<Vec<DrillView>> {
        let state = caller.state_for(api::ListDrills::NEEDS).await?;
        let mut drills: Vec<_> =
            state.gateways().drills.iter().map(|drill| drill_summary(&state, drill)).collect();
        drills.reverse();
        Ok(drills)
    }
}

#[compiled_here]
impl Handler<api::ShowDrill> for Gateways {
    async fn handle(&self, caller: &Caller, op: api::ShowDrill) -> Result<DrillView> {
        with_results(&caller.state_for(api::ShowDrill::NEEDS).await?, op.id)
    }
}

/// The drill whose time is not over, without the results for each gateway.
pub fn running_drill(state: &State) -> Option<DrillView> {
    let drill = state.gateways().drills.running().filter(|drill| drill.until > clock::now())?;
    Some(drill_summary(state, drill))
}

/// The result of the latest finished drill that has tested `gateway`, or else of the latest that knew it. A
/// drill of other nodes does not outdate a failure.
pub(super) fn latest_result(state: &State, gateway: RadiusGateway) -> Option<GatewayResultView> {
    let results = state.gateways().drills.iter().filter_map(|drill| {
        let results = &drill.end.as_ref()?.results;
        Some((
            drill.number,
            results.get(results.binary_search_by_key(&gateway, |it| it.gateway).ok()?)?,
        ))
    });
    let weight = |verdict| match verdict {
        DrillVerdict::FailedOver(_) | DrillVerdict::DidNotFailOver => 2,
        DrillVerdict::Unaffected => 1,
        DrillVerdict::Inconclusive | DrillVerdict::SentNothing => 0,
    };
    let (number, result) =
        results.max_by_key(|(number, result)| (weight(result.verdict), *number))?;
    Some(result_view(number, result))
}

/// The command for `spec`, given this node's `status` and what the nodes say about themselves.
fn plan(
    state: &State,
    status: &Status,
    statuses: &[StatusView],
    spec: &DrillSpec,
) -> Result<StartDrill> {
    let (target, silenced) = choose_nodes(state, spec)?;
    if let Some(&id) = silenced.iter().find(|&&id| !status.serves(id)) {
        let node = node_label(state, id);
        return Err(AdminError::Conflict(format!(
            "{node} is not ready, so a drill would prove nothing; check its status"
        )));
    }
    // Nodes report only their UDP listeners. A cluster without any uses RADIUS over TLS.
    let uses_udp = statuses.iter().any(|node| !node.radius.is_empty());
    let can_take_over = |node: &StatusView| {
        node.ready && !silenced.contains(&node.node) && !(uses_udp && node.radius.is_empty())
    };
    if !statuses.iter().any(can_take_over) {
        return Err(Refusal::DrillLeavesNoNode.into());
    }
    let watched =
        state.nodes().present().map(|(id, _)| id).filter(|&id| status.is_healthy(id)).collect();
    Ok(StartDrill { target, silenced, watched, for_ms: spec.seconds.saturating_mul(1000) })
}

/// The name of what `spec` silences, and its nodes.
fn choose_nodes(state: &State, spec: &DrillSpec) -> Result<(Arc<str>, Arc<[NodeId]>)> {
    let nodes = state.nodes();
    match (spec.node, &spec.site) {
        (Some(id), None) if nodes.is_witness(id) => Err(AdminError::field(
            "node",
            format!("node {id} is a witness, and does not answer RADIUS requests"),
        )),
        (Some(id), None) if nodes.full().any(|(full, _)| full == id) => {
            Ok((node_label(state, id).into(), [id].into()))
        }
        (Some(id), None) => Err(AdminError::NotFound { what: "node", name: id.to_string() }),
        (None, Some(name)) => {
            let there = || {
                nodes.full().filter(|(_, node)| {
                    node.site.as_deref().is_some_and(|it| is_same_site(it, name))
                })
            };
            let site = there().find_map(|(_, node)| node.site.clone());
            let site = site.ok_or_else(|| {
                AdminError::field(
                    "site",
                    format!(
                        "no node at site {name:?} answers RADIUS requests; check the site name"
                    ),
                )
            })?;
            Ok((site, there().map(|(id, _)| id).collect()))
        }
        (None, None) | (Some(_), Some(_)) => {
            Err(AdminError::invalid("specify either a node or a site"))
        }
    }
}

fn latest(state: &State) -> Result<DrillView> {
    Ok(drill_summary(state, state.gateways().drills.latest().ok_or(AdminError::UnexpectedResult)?))
}

fn with_results(state: &State, number: u64) -> Result<DrillView> {
    let drill = state.gateways().drills.get(number);
    let drill =
        drill.ok_or_else(|| AdminError::NotFound { what: "drill", name: number.to_string() })?;
    let mut gateways: Vec<_> =
        state.drill_results(drill).iter().map(|it| result_view(number, it)).collect();
    gateways.sort_by_cached_key(|it| (it.verdict, Reverse(it.seconds), it.application.clone()));
    Ok(DrillView { gateways, ..drill_summary(state, drill) })
}

fn result_view(drill: u64, result: &GatewayResult) -> GatewayResultView {
    let (verdict, seconds) = match result.verdict {
        DrillVerdict::FailedOver(ms) => (api::DrillVerdict::FailedOver, Some(rounded_seconds(ms))),
        DrillVerdict::DidNotFailOver => (api::DrillVerdict::DidNotFailOver, None),
        DrillVerdict::Unaffected => (api::DrillVerdict::Unaffected, None),
        DrillVerdict::Inconclusive => (api::DrillVerdict::Inconclusive, None),
        DrillVerdict::SentNothing => (api::DrillVerdict::SentNothing, None),
    };
    GatewayResultView {
        drill,
        application: result.application.to_string(),
        address: result.gateway.address.to_string(),
        verdict,
        seconds,
        delayed_sign_ins: result.delayed.into(),
        failed_sign_ins: result.failed.into(),
        interrupted_sign_ins: result.interrupted.into(),
    }
}
