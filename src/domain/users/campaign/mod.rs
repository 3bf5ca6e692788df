//! Campaigns; see [`watchword_core::campaign`] for the rules.

mod letter;
pub mod progress;
mod spec;
pub(crate) mod view;
mod warning;

use std::collections::BTreeSet;
use std::sync::Arc;

use watchword_admin_kit::mail::check_can_mail;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, CampaignSpec, CampaignView};
use watchword_base::{clock, compiled_here};
use watchword_core::access::permission::Permission;
use watchword_core::access::role::UserScope;
use watchword_core::campaign::Campaign;
use watchword_core::command::{PutCampaign, RemindCampaign, RemoveCampaign};
use watchword_core::id::{CampaignId, UserId};
use watchword_core::state::State;

use crate::Campaigns;

/// A role for some groups finds only the campaigns that concern them.
pub(crate) fn find_campaign<'a>(
    caller: &Caller,
    state: &'a State,
    permission: Permission,
    name: &str,
) -> Result<(CampaignId, &'a Arc<Campaign>)> {
    let unknown = || AdminError::NotFound { what: "campaign", name: name.to_owned() };
    let reach = state.reach(&caller.context.actor, permission)?;
    state.campaign_by_name(name).filter(|(_, it)| concerns(state, it, &reach)).ok_or_else(unknown)
}

/// Whether `campaign` is for a group or a user within `reach`.
fn concerns(state: &State, campaign: &Campaign, reach: &UserScope) -> bool {
    let UserScope::Groups(groups) = reach else { return true };
    campaign.groups.is_empty()
        || campaign.groups.iter().any(|group| groups.contains(group))
        || groups.iter().flat_map(|it| state.members_of(it)).any(|(_, user)| campaign.covers(user))
}

#[compiled_here]
impl Handler<api::ListCampaigns> for Campaigns {
    async fn handle(&self, caller: &Caller, _: api::ListCampaigns) -> Result<Vec<CampaignView>> {
        let state = caller.state_for(api::ListCampaigns::NEEDS).await?;
        let reach = state.reach(&caller.context.actor, api::ListCampaigns::NEEDS)?;
        let mut all: Vec<_> = state.campaigns().collect();
        all.retain(|(_, campaign)| concerns(&state, campaign, &reach));
        all.sort_by_key(|(_, campaign)| (campaign.deadline, &campaign.name));
        let mut views = Vec::with_capacity(all.len());
        for (id, _) in all {
            views.push(view::of(caller, &state, id).await?);
        }
        Ok(views)
    }
}

#[compiled_here]
impl Handler<api::ShowCampaign> for Campaigns {
    async fn handle(&self, caller: &Caller, op: api::ShowCampaign) -> Result<CampaignView> {
        let state = caller.state_for(api::ShowCampaign::NEEDS).await?;
        let (id, _) = find_campaign(caller, &state, api::ShowCampaign::NEEDS, &op.name)?;
        view::of(caller, &state, id).await
    }
}

#[compiled_here]
impl Handler<api::AddCampaign> for Campaigns {
    async fn handle(&self, caller: &Caller, op: api::AddCampaign) -> Result<CampaignView> {
        let state = caller.state_for(api::AddCampaign::NEEDS).await?;
        save(caller, command(&state, CampaignId(caller.draw()?), op.body)?).await
    }
}

#[compiled_here]
impl Handler<api::EditCampaign> for Campaigns {
    async fn handle(&self, caller: &Caller, op: api::EditCampaign) -> Result<CampaignView> {
        let state = caller.state_for(api::EditCampaign::NEEDS).await?;
        let renamed = op.body.name.as_deref().filter(|_| caller.is_repeated());
        let name = renamed.map_or(op.name.as_str(), str::trim);
        let (id, _) = find_campaign(caller, &state, api::EditCampaign::NEEDS, name)?;
        save(caller, command(&state, id, op.body)?).await
    }
}

#[compiled_here]
impl Handler<api::PreviewCampaign> for Campaigns {
    async fn handle(&self, caller: &Caller, op: api::PreviewCampaign) -> Result<CampaignView> {
        let state = caller.state_for(api::PreviewCampaign::NEEDS).await?;
        let id = match &op.body.campaign {
            Some(name) => find_campaign(caller, &state, api::PreviewCampaign::NEEDS, name)?.0,
            None => CampaignId([0; 16]),
        };
        let command = command(&state, id, op.body.change)?.into();
        caller.check(&state, &command)?;
        view::of(caller, &state.foresee(clock::now(), command)?, id).await
    }

    fn repetition(_: &api::PreviewCampaign) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::RemoveCampaign> for Campaigns {
    async fn handle(&self, caller: &Caller, op: api::RemoveCampaign) -> Result<()> {
        let state = caller.state_for(api::RemoveCampaign::NEEDS).await?;
        let (campaign, _) = find_campaign(caller, &state, api::RemoveCampaign::NEEDS, &op.name)?;
        caller.propose(RemoveCampaign { campaign }.into()).await
    }
}

#[compiled_here]
impl Handler<api::RemindCampaign> for Campaigns {
    async fn handle(&self, caller: &Caller, op: api::RemindCampaign) -> Result<()> {
        let state = caller.state_for(api::RemindCampaign::NEEDS).await?;
        let (campaign, _) = find_campaign(caller, &state, api::RemindCampaign::NEEDS, &op.name)?;
        let command = RemindCampaign { campaign }.into();
        caller.check(&state, &command)?;
        check_can_mail(&state, "reminders")?;
        caller.propose(command).await
    }
}

fn command(state: &State, id: CampaignId, spec: CampaignSpec) -> Result<PutCampaign> {
    let campaign = spec::apply(state, state.campaign(id).map(Arc::as_ref), spec)?;
    Ok(PutCampaign { id, campaign })
}

async fn save(caller: &Caller, command: PutCampaign) -> Result<CampaignView> {
    let id = command.id;
    caller.propose(command.into()).await?;
    view::of(caller, &caller.state().await?, id).await
}

/// The members of `campaign`, by id.
pub(crate) fn members(state: &State, campaign: &Campaign) -> BTreeSet<UserId> {
    if campaign.groups.is_empty() {
        return state.user_ids_after(None).collect();
    }
    campaign.groups.iter().flat_map(|group| state.member_ids_after(group, None)).collect()
}
