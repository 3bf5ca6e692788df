//! Campaigns; see [`watchword_core::campaign`] for the rules.

mod letter;
mod reminder;
mod sender;
mod spec;
mod view;
mod warning;

use std::sync::Arc;

pub use sender::Campaigner;
pub(crate) use view::campaigns_of;
use watchword_api::{self as api, CampaignSpec, CampaignView};
use watchword_base::clock;
use watchword_base::compiled_here;
use watchword_core::campaign::Campaign;
use watchword_core::command::{PutCampaign, RemindCampaign, RemoveCampaign};
use watchword_core::id::CampaignId;
use watchword_core::state::State;

use crate::mail::check_can_mail;
use crate::{Admin, AdminError, Handler, Repetition};

pub(crate) fn find_campaign<'a>(
    state: &'a State,
    name: &str,
) -> Result<(CampaignId, &'a Arc<Campaign>), AdminError> {
    let unknown = || AdminError::NotFound { what: "campaign", name: name.to_owned() };
    state.campaign_by_name(name).ok_or_else(unknown)
}

#[compiled_here]
impl Handler<api::ListCampaigns> for Admin {
    async fn handle(&self, _: api::ListCampaigns) -> Result<Vec<CampaignView>, AdminError> {
        let state = self.state_for(api::ListCampaigns::NEEDS).await?;
        let mut all: Vec<_> = state.campaigns().collect();
        all.sort_by_key(|(_, campaign)| (campaign.deadline, &campaign.name));
        let mut views = Vec::with_capacity(all.len());
        for (id, _) in all {
            views.push(view::of(self, &state, id).await?);
        }
        Ok(views)
    }
}

#[compiled_here]
impl Handler<api::ShowCampaign> for Admin {
    async fn handle(&self, op: api::ShowCampaign) -> Result<CampaignView, AdminError> {
        let state = self.state_for(api::ShowCampaign::NEEDS).await?;
        view::of(self, &state, find_campaign(&state, &op.name)?.0).await
    }
}

#[compiled_here]
impl Handler<api::AddCampaign> for Admin {
    async fn handle(&self, op: api::AddCampaign) -> Result<CampaignView, AdminError> {
        let state = self.state_for(api::AddCampaign::NEEDS).await?;
        save(self, command(&state, CampaignId(self.draw()?), op.body)?).await
    }
}

#[compiled_here]
impl Handler<api::EditCampaign> for Admin {
    async fn handle(&self, op: api::EditCampaign) -> Result<CampaignView, AdminError> {
        let state = self.state_for(api::EditCampaign::NEEDS).await?;
        let renamed = op.body.name.as_deref().filter(|_| self.is_repeated());
        let (id, _) = find_campaign(&state, renamed.map_or(&op.name, str::trim))?;
        save(self, command(&state, id, op.body)?).await
    }
}

#[compiled_here]
impl Handler<api::PreviewCampaign> for Admin {
    async fn handle(&self, op: api::PreviewCampaign) -> Result<CampaignView, AdminError> {
        let state = self.state_for(api::PreviewCampaign::NEEDS).await?;
        let id = match &op.body.campaign {
            Some(name) => find_campaign(&state, name)?.0,
            None => CampaignId([0; 16]),
        };
        let command = command(&state, id, op.body.change)?.into();
        self.check(&state, &command)?;
        view::of(self, &state.foresee(clock::now(), command)?, id).await
    }

    fn repetition(_: &api::PreviewCampaign) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::RemoveCampaign> for Admin {
    async fn handle(&self, op: api::RemoveCampaign) -> Result<(), AdminError> {
        let state = self.state_for(api::RemoveCampaign::NEEDS).await?;
        let (campaign, _) = find_campaign(&state, &op.name)?;
        self.propose(RemoveCampaign { campaign }.into()).await
    }
}

#[compiled_here]
impl Handler<api::RemindCampaign> for Admin {
    async fn handle(&self, op: api::RemindCampaign) -> Result<(), AdminError> {
        let state = self.state_for(api::RemindCampaign::NEEDS).await?;
        let command = RemindCampaign { campaign: find_campaign(&state, &op.name)?.0 }.into();
        self.check(&state, &command)?;
        check_can_mail(&state, "reminders")?;
        self.propose(command).await
    }
}

fn command(state: &State, id: CampaignId, spec: CampaignSpec) -> Result<PutCampaign, AdminError> {
    let campaign = spec::apply(state, state.campaign(id).map(Arc::as_ref), spec)?;
    Ok(PutCampaign { id, campaign })
}

async fn save(admin: &Admin, command: PutCampaign) -> Result<CampaignView, AdminError> {
    let id = command.id;
    admin.propose(command.into()).await?;
    view::of(admin, &admin.state().await?, id).await
}
