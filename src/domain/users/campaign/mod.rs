//! Campaigns; see [`watchword_core::campaign`] for the rules.

mod letter;
pub mod reminder;
pub mod sender;
mod spec;
pub(crate) mod view;
mod warning;

use std::sync::Arc;

use watchword_admin_kit::mail::check_can_mail;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, CampaignSpec, CampaignView};
use watchword_base::{clock, compiled_here};
use watchword_core::campaign::Campaign;
use watchword_core::command::{PutCampaign, RemindCampaign, RemoveCampaign};
use watchword_core::id::CampaignId;
use watchword_core::state::State;

use crate::Campaigns;

pub(crate) fn find_campaign<'a>(
    state: &'a State,
    name: &str,
) -> Result<(CampaignId, &'a Arc<Campaign>)> {
    let unknown = || AdminError::NotFound { what: "campaign", name: name.to_owned() };
    state.campaign_by_name(name).ok_or_else(unknown)
}

#[compiled_here]
impl Handler<api::ListCampaigns> for Campaigns {
    async fn handle(&self, caller: &Caller, _: api::ListCampaigns) -> Result<Vec<CampaignView>> {
        let state = caller.state_for(api::ListCampaigns::NEEDS).await?;
        let mut all: Vec<_> = state.campaigns().collect();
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
        view::of(caller, &state, find_campaign(&state, &op.name)?.0).await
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
        let (id, _) = find_campaign(&state, renamed.map_or(&op.name, str::trim))?;
        save(caller, command(&state, id, op.body)?).await
    }
}

#[compiled_here]
impl Handler<api::PreviewCampaign> for Campaigns {
    async fn handle(&self, caller: &Caller, op: api::PreviewCampaign) -> Result<CampaignView> {
        let state = caller.state_for(api::PreviewCampaign::NEEDS).await?;
        let id = match &op.body.campaign {
            Some(name) => find_campaign(&state, name)?.0,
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
        let (campaign, _) = find_campaign(&state, &op.name)?;
        caller.propose(RemoveCampaign { campaign }.into()).await
    }
}

#[compiled_here]
impl Handler<api::RemindCampaign> for Campaigns {
    async fn handle(&self, caller: &Caller, op: api::RemindCampaign) -> Result<()> {
        let state = caller.state_for(api::RemindCampaign::NEEDS).await?;
        let command = RemindCampaign { campaign: find_campaign(&state, &op.name)?.0 }.into();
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
