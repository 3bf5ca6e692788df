//! Faults of the cluster and its nodes.

use watchword_api::{
    AlertCode, CauseCode, DependencyKind, DependencyView, HealthLevel, Permission, StatusView,
};
use watchword_core::node::NodeId;
use watchword_domain_operations::cluster::readiness;

use crate::alert::silent;
use crate::diagnosis::cause::{Cause, Effect};
use crate::diagnosis::facts::Facts;

pub(super) fn causes(facts: &Facts<'_>) -> Vec<Cause> {
    let has_quorum = has_quorum(facts);
    if !facts.permits(Permission::SeeNodes) {
        return if has_quorum { Vec::new() } else { vec![no_quorum(facts)] };
    }
    let mut causes: Vec<_> = facts.nodes.statuses.iter().filter_map(of_status).collect();
    if has_quorum {
        causes.extend(down(facts).filter_map(|node| node_down(facts, node)));
        return causes;
    }
    causes.retain(|cause| cause.code() == CauseCode::ClockWrong);
    // A node with a wrong clock does not stand for election, so the missing leader is a symptom.
    if !causes.is_empty() && down(facts).next().is_none() {
        return causes.into_iter().map(|cause| cause.with_effect(Effect::Cluster)).collect();
    }
    causes.push(no_quorum(facts));
    causes
}

/// False if no node that has reported is in contact with a leader.
pub(super) fn has_quorum(facts: &Facts<'_>) -> bool {
    let statuses = &facts.nodes.statuses;
    let serves = |status: &StatusView| status.ready && !is_cut_off(status);
    statuses.iter().any(serves) || !statuses.iter().any(is_cut_off)
}

/// A deputy in offline mode is ready, but has only an old state.
fn is_cut_off(status: &StatusView) -> bool {
    status.state_age_seconds.is_some() || status.not_ready_code == Some(AlertCode::NodeDisconnected)
}

fn down<'a>(facts: &'a Facts<'_>) -> impl Iterator<Item = NodeId> + 'a {
    facts.nodes.down.iter().copied()
}

fn no_quorum(facts: &Facts<'_>) -> Cause {
    let text = format!(
        "The cluster has lost quorum, or {} is disconnected from it",
        facts.node_name(facts.nodes.own)
    );
    let mut cause = Cause::new(CauseCode::NoQuorum, "", &text).with_effect(Effect::Cluster);
    if !facts.permits(Permission::SeeNodes) {
        return cause;
    }
    if down(facts).next().is_some() {
        cause.add_detail(&format!("Not responding: {}", facts.node_names(down(facts))));
    }
    if let Some(alert) = facts.nodes.status(facts.nodes.own).and_then(readiness::of_node) {
        cause.add_detail(&alert.text);
    }
    cause.with_detail("Run the diagnosis on another node, too, and start the nodes that are down")
}

fn node_down(facts: &Facts<'_>, id: NodeId) -> Option<Cause> {
    let alert = silent(id, facts.state.nodes().get(id)?);
    let detail =
        "The cluster still has quorum. Sign-ins fail only at gateways that use no other node";
    Some(Cause::new(CauseCode::NodeDown, id, &alert.text).with_detail(detail))
}

/// What a node says about itself. Maintenance is no fault.
fn of_status(status: &StatusView) -> Option<Cause> {
    let overload = || status.alerts.iter().find(|it| it.code == Some(AlertCode::NodeOverloaded));
    let alert = readiness::of_node(status).or_else(|| overload().cloned())?;
    let code = match alert.code? {
        _ if alert.is_maintenance() => return None,
        AlertCode::ClockOutOfSync => CauseCode::ClockWrong,
        AlertCode::NodeOverloaded => CauseCode::NodeOverloaded,
        _ => CauseCode::NodeNotReady,
    };
    Some(Cause::of_alert(code, status.node, &alert))
}

pub(super) fn dependency(facts: &Facts<'_>) -> Option<DependencyView> {
    if !facts.permits(Permission::SeeNodes) {
        return None;
    }
    let has_quorum = has_quorum(facts);
    let is_ready = |id: NodeId| match facts.nodes.status(id) {
        Some(status) => status.ready,
        None => has_quorum && facts.state.nodes().is_witness(id) && !facts.nodes.down.contains(&id),
    };
    let all: Vec<_> = facts.state.nodes().present().map(|(id, _)| id).collect();
    let unready: Vec<_> = all.iter().copied().filter(|id| !is_ready(*id)).collect();
    let status = format!("{} of {} ready", all.len() - unready.len(), all.len());
    let (health, note) = if !has_quorum {
        (HealthLevel::Bad, "No quorum".to_owned())
    } else if unready.is_empty() {
        (HealthLevel::Good, String::new())
    } else {
        (HealthLevel::Warning, format!("Not ready: {}", facts.node_names(unready)))
    };
    Some(DependencyView { kind: DependencyKind::Nodes, name: String::new(), health, status, note })
}
