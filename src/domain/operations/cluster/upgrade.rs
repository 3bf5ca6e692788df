//! The end of an upgrade: when every node runs the new release, an administrator lets the cluster
//! use its new features.
//!
//! Until then, nodes of both releases decide alike, and going back to the old release is possible.

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, DryRun, NodeRelease, SettingsEdit, UpgradeView};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_cluster::Cluster;
use watchword_core::command::EnableFeature;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::node::NodeId;

use super::upgrade_effect;
use super::upgrade_schedule::{Deadline, Schedule};
use crate::setting::check_settings;
use crate::{ClusterSettings, Nodes};

#[compiled_here]
impl Handler<api::ShowUpgrade> for Nodes {
    async fn handle(&self, caller: &Caller, _: api::ShowUpgrade) -> Result<UpgradeView> {
        let state = caller.state_for(api::ShowUpgrade::NEEDS).await?;
        let deadline = Schedule::of(&state).and_then(|schedule| schedule.deadline);
        let deadline = if state.feature_level() < FEATURE_LEVEL { deadline } else { None };
        Ok(UpgradeView {
            feature_level: state.feature_level(),
            newest: FEATURE_LEVEL,
            nodes: releases(&caller.cluster),
            finishes_at: deadline.as_ref().map(|it| rfc3339(it.at)),
            postponed_by: deadline.and_then(|it| it.postponed_by),
            realms: Vec::new(),
            limited_administrators: state
                .administrators_without_own_factor()
                .map(|user| state.own_name(user).to_string())
                .collect(),
        })
    }
}

#[compiled_here]
impl Handler<api::PreviewUpgrade> for Nodes {
    async fn handle(&self, caller: &Caller, _: api::PreviewUpgrade) -> Result<api::UpgradePreview> {
        let state = caller.state_for(api::PreviewUpgrade::NEEDS).await?;
        // A role for some groups must not learn the names of others.
        state.check_permission(&caller.context.actor, api::Permission::SeeUsers, None)?;
        let mut preview = api::UpgradePreview::default();
        if state.feature_level() >= FEATURE_LEVEL {
            return Ok(preview);
        }
        preview.effects = upgrade_effect::find(&caller.cluster).await?;
        preview.effects.retain(|effect| {
            state.check_some(&caller.context.actor, upgrade_effect::needs(effect.code)).is_ok()
        });
        Ok(preview)
    }
}

/// Enables the newest feature level. Nodes of an earlier release could not follow, so there
/// must be none.
#[compiled_here]
impl Handler<api::FinishUpgrade> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::FinishUpgrade) -> Result<UpgradeView> {
        caller.cluster.ask_members().await;
        let view = caller.call(self, api::ShowUpgrade {}).await?;
        for NodeRelease { node, version, feature_level } in &view.nodes {
            match (version, feature_level) {
                (Some(version), Some(level)) if *level < FEATURE_LEVEL => {
                    return Err(AdminError::Conflict(format!(
                        "node {node} runs version {version}, which supports only feature level \
                         {level}; upgrade that node first"
                    )));
                }
                (Some(_), Some(_)) => {}
                _ => {
                    return Err(AdminError::Conflict(format!(
                        "node {node} is not responding, so its version is unknown; start the \
                         node, or remove it with: watchword remove {node}"
                    )));
                }
            }
        }
        let realms = realms_to_keep(caller, op.body.keep_realms.unwrap_or_default()).await?;
        if view.feature_level < FEATURE_LEVEL {
            caller.propose(EnableFeature { level: FEATURE_LEVEL }.into()).await?;
        }
        if let Some(body) = realms {
            caller
                .call(&ClusterSettings, api::EditSettings { query: DryRun::default(), body })
                .await?;
        }
        caller.call(self, api::ShowUpgrade {}).await
    }
}

#[compiled_here]
impl Handler<api::PostponeUpgrade> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::PostponeUpgrade) -> Result<UpgradeView> {
        let state = caller.state_for(api::PostponeUpgrade::NEEDS).await?;
        let days = op.body.days;
        if !(1..=api::POSTPONEMENT_DAYS_MAX).contains(&days) {
            let reason = format!("must be from 1 to {}, not {days}", api::POSTPONEMENT_DAYS_MAX);
            return Err(AdminError::field("days", reason));
        }
        if state.feature_level() >= FEATURE_LEVEL {
            return Err(AdminError::Conflict("the upgrade is already finished".to_owned()));
        }
        let Some(mut schedule) = Schedule::of(&state).filter(|it| it.deadline.is_some()) else {
            return Err(AdminError::Conflict(
                "the upgrade is not scheduled yet; that happens a minute after all nodes run the \
                 new release"
                    .to_owned(),
            ));
        };
        let mut deadline = Deadline::in_days(days.into(), &state);
        deadline.postponed_by = Some(caller.caller_name(&state).to_string());
        // A postponement never brings the end forward.
        if schedule.deadline.as_ref().is_some_and(|old| old.at < deadline.at) {
            schedule.deadline = Some(deadline);
            caller.replica.propose_alone(schedule.record(&state).into()).await?;
        }
        caller.call(self, api::ShowUpgrade {}).await
    }
}

/// The release of each member, as far as this node knows.
pub(super) fn releases(cluster: &Cluster) -> Vec<NodeRelease> {
    let status = cluster.status();
    let members = status.voters.iter().chain(&status.learners).map(|member| member.id);
    let release = |node: NodeId| {
        if node == status.node_id {
            let version = Some(env!("CARGO_PKG_VERSION").to_owned());
            return NodeRelease { node, version, feature_level: Some(FEATURE_LEVEL) };
        }
        // If a node does not answer now, its earlier release says nothing about the one that it
        // will run.
        let peer = status.peers.iter().find(|peer| peer.id == node && peer.is_up());
        NodeRelease {
            node,
            version: peer.map(|peer| peer.version.clone()),
            feature_level: peer.map(|peer| peer.feature_level),
        }
    };
    members.map(release).collect()
}

/// The change of the settings that keeps the `chosen` realms. `None`: none is kept.
async fn realms_to_keep(caller: &Caller, mut chosen: Vec<String>) -> Result<Option<SettingsEdit>> {
    if chosen.is_empty() {
        return Ok(None);
    }
    let present = caller.state_for(api::EditSettings::NEEDS).await?.settings().user_realms();
    chosen.extend(present.split(',').map(str::trim).filter(|it| !it.is_empty()).map(Into::into));
    chosen.sort_unstable();
    chosen.dedup();
    let changes = [("user.realms".to_owned(), Some(chosen.join(",")))].into();
    let edit = SettingsEdit { changes, if_revision: None };
    check_settings(&edit)?;
    Ok(Some(edit))
}

/// Makes a new cluster decide by the newest rules.
pub async fn enable_newest(caller: &Caller) -> Result<()> {
    caller.replica.propose_alone(EnableFeature { level: FEATURE_LEVEL }.into()).await
}
