//! Lets sites go on alone when they are cut off, and shows what their deputies do.
//!
//! An administrator only sets the terms. The deputy takes and keeps its lease itself.

pub mod alert;
pub mod gauges;
pub mod unaware;
pub mod view;
mod warning;

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, AloneSpec, AloneView, LeasesView, listed};
use watchword_base::compiled_here;
use watchword_cluster::{Status, off_thread};
use watchword_core::Command;
use watchword_core::alone::Terms;
use watchword_core::command::{ReclaimLeases, SetDeputy};
use watchword_core::node::{Node, NodeId, is_same_site};
use watchword_core::state::State;

use self::view::leases;
use crate::Nodes;

#[compiled_here]
impl Handler<api::ShowLeases> for Nodes {
    async fn handle(&self, caller: &Caller, _: api::ShowLeases) -> Result<LeasesView> {
        let state = caller.state_for(api::ShowLeases::NEEDS).await?;
        let mut view = leases(caller, &state);
        if view.leases.is_empty() {
            return Ok(view);
        }
        // A deputy knows best what it does.
        for status in caller.statuses(&state).await {
            let own = status.alone.leases.into_iter().find(|lease| lease.deputy == status.node);
            let known = view.leases.iter_mut().find(|lease| lease.deputy == status.node);
            let Some((own, known)) = own.zip(known) else { continue };
            known.waiting_logins = own.waiting_logins;
            if matches!(own.state, api::LeaseState::Alone | api::LeaseState::Silent) {
                (known.state, known.since, known.until, known.obstacle) =
                    (own.state, own.since, own.until, own.obstacle);
            }
        }
        Ok(view)
    }
}

#[compiled_here]
impl Handler<api::AllowAlone> for Nodes {
    fn repetition(op: &api::AllowAlone) -> Repetition {
        Repetition::unless(op.query.dry_run)
    }

    async fn handle(&self, caller: &Caller, op: api::AllowAlone) -> Result<AloneView> {
        let (state, status) =
            (caller.state_for(api::AllowAlone::NEEDS).await?, caller.cluster.status());
        // An earlier level has no sites either, and that would be the wrong hint.
        state.check_level(&SetDeputy { node: caller.node(), terms: None }.into())?;
        let deputy = choose_deputy(&state, &status, &op.site, op.body.deputy.as_deref())?;
        let terms = terms_of(&state, &op.body)?;
        let command: Command = SetDeputy { node: deputy, terms: Some(terms.clone()) }.into();
        if op.query.dry_run {
            state.foresee(state.time(), command)?;
        } else {
            caller.propose(command).await?;
        }
        let described = off_thread(move || {
            let (users, warnings) = warning::review(&state, &status, deputy, &terms);
            AloneView {
                site: view::site_of(&state, deputy),
                deputy,
                deputy_name: view::name_of(&state, deputy),
                terms: view::terms(&state, &terms),
                users,
                warnings,
            }
        });
        described.await.map_err(|_| AdminError::UnexpectedResult)
    }
}

#[compiled_here]
impl Handler<api::ForbidAlone> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::ForbidAlone) -> Result<()> {
        let state = caller.state_for(api::ForbidAlone::NEEDS).await?;
        let Some(node) = deputy_of(&state, &op.site) else {
            nodes_at(&state, &op.site)?;
            let reason =
                format!("offline mode is not enabled for {}; no changes were made", op.site);
            return Err(AdminError::Conflict(reason));
        };
        caller.propose(SetDeputy { node, terms: None }.into()).await
    }

    async fn recall(&self, _: &Caller, _: api::ForbidAlone) -> Result<()> {
        Ok(())
    }
}

#[compiled_here]
impl Handler<api::ReclaimLeases> for Nodes {
    async fn handle(&self, caller: &Caller, _: api::ReclaimLeases) -> Result<()> {
        let command = ReclaimLeases.into();
        caller.state_for(api::ReclaimLeases::NEEDS).await?.check_level(&command)?;
        caller.propose(command).await
    }
}

#[compiled_here]
impl Handler<api::ResumeLease> for Nodes {
    async fn handle(&self, caller: &Caller, _: api::ResumeLease) -> Result<()> {
        caller.logins.deputy.confirm_resume().await.map_err(AdminError::Conflict)?;
        // The audit log is out of reach.
        let by = caller.cluster.look(|state| caller.caller_name(state));
        tracing::warn!(%by, "an administrator has confirmed that this deputy node may resume its lease");
        Ok(())
    }

    fn repetition(_: &api::ResumeLease) -> Repetition {
        Repetition::Anew
    }
}

/// Refuses to give a deputy another site: that one would be allowed to go on alone, unasked.
pub(super) fn check_stays(state: &State, node: NodeId, new_site: &str) -> Result<()> {
    let is_deputy = state.leases().of(node).is_some_and(|lease| lease.terms.is_some());
    let site = view::site_of(state, node);
    if !is_deputy || is_same_site(&site, new_site) {
        return Ok(());
    }
    Err(AdminError::Conflict(format!(
        "node {node} is the deputy node for {site}; choose another deputy node first, or \
         disable offline mode for the site"
    )))
}

/// The terms of `site`, if offline mode is enabled for it.
pub fn terms_at<'a>(state: &'a State, site: &str) -> Option<&'a Terms> {
    state.leases().of(deputy_of(state, site)?)?.terms.as_ref()
}

/// Whether a node is at `site`, or the deputy that was there still has its terms.
pub fn has_site(state: &State, site: &str) -> bool {
    deputy_of(state, site).is_some() || nodes_at(state, site).is_ok()
}

fn is_at(node: &Node, site: &str) -> bool {
    node.site.as_deref().is_some_and(|own| is_same_site(own, site))
}

/// The node that has the terms of `site`. It may have been removed.
pub fn deputy_of(state: &State, site: &str) -> Option<NodeId> {
    let allowed = state.leases().iter().filter(|(_, lease)| lease.terms.is_some());
    allowed.map(|(id, _)| id).find(|id| state.nodes().get(*id).is_some_and(|it| is_at(it, site)))
}

/// The nodes of `site`: at least one.
fn nodes_at<'a>(state: &'a State, site: &str) -> Result<Vec<(NodeId, &'a Node)>> {
    let nodes: Vec<_> = state.nodes().present().filter(|(_, node)| is_at(node, site)).collect();
    if !nodes.is_empty() {
        return Ok(nodes);
    }
    let sites = state.nodes().present().filter_map(|(_, node)| node.site.as_deref());
    let advice = match listed(sites.collect::<BTreeSet<_>>(), "and") {
        none if none.is_empty() => {
            "no sites are configured; assign nodes to sites first".to_owned()
        }
        sites => format!("available sites: {sites}"),
    };
    Err(AdminError::invalid(format!("site {site:?} not found; {advice}")))
}

/// The node that was `named`, or else the one that suits best.
fn choose_deputy(
    state: &State,
    status: &Status,
    site: &str,
    named: Option<&str>,
) -> Result<NodeId> {
    let nodes = nodes_at(state, site)?;
    if let Some(named) = named {
        let is_meant = |(id, node): &&(NodeId, &Node)| {
            id.to_string() == named
                || node.name.as_deref().is_some_and(|name| name.eq_ignore_ascii_case(named))
        };
        return nodes.iter().find(is_meant).map(|(id, _)| *id).ok_or_else(|| {
            let all = listed(nodes.iter().map(|(id, _)| view::name_of(state, *id)), "and");
            let reason = format!("node {named:?} not found at {site}; available nodes: {all}");
            AdminError::field("deputy", reason)
        });
    }
    // The present deputy stays: another would have to wait for its tokens.
    let present = deputy_of(state, site);
    let best = nodes.iter().filter(|(_, node)| !node.is_witness).max_by_key(|(id, node)| {
        (Some(*id) == present, status.up.contains(id), node.priority, Reverse(*id))
    });
    best.map(|(id, _)| *id).ok_or_else(|| {
        AdminError::invalid(format!("{site} has only a witness, which cannot process sign-ins"))
    })
}

fn terms_of(state: &State, spec: &AloneSpec) -> Result<Terms> {
    let clients = spec.clients.iter().map(|name| find_client(state, name).map(|(id, _)| id));
    let clients = clients.collect::<Result<BTreeSet<_>, _>>()?;
    let groups: BTreeSet<Arc<str>> = spec.groups.iter().map(|name| name.trim().into()).collect();
    if groups.contains("") {
        let reason = "the group name must not be empty".to_owned();
        return Err(AdminError::field("groups", reason));
    }
    let (clients, groups) = (clients.into_iter().collect(), groups.into_iter().collect());
    let terms = Terms { hours: spec.hours, clients, groups };
    terms.check_hours()?;
    Ok(terms)
}
