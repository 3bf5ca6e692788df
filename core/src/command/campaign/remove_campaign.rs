//! Removes a campaign.

use super::put_campaign::authorize_campaign;
use crate::access::actor::Actor;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::CampaignId;
use crate::state::State;

/// Removes a campaign with its rule and its codes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveCampaign {
    /// The campaign.
    pub campaign: CampaignId,
}

impl Apply for RemoveCampaign {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let campaigns = &mut state.campaigns;
        campaigns.records.remove(&self.campaign).ok_or(Refusal::CampaignUnknown)?;
        campaigns.statuses.remove(&self.campaign);
        let others = campaigns.outreach.iter().filter(|((_, other), _)| *other != self.campaign);
        campaigns.outreach = others.map(|(key, outreach)| (*key, *outreach)).collect();
        state.follow_campaign_codes(self.campaign);
        Ok(())
    }
}

impl Audited for RemoveCampaign {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_campaign(state, actor)
    }

    fn action(&self) -> &'static str {
        "campaign.remove"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::campaign(state, self.campaign)
    }
}
