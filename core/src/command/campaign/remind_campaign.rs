//! Asks for an extra reminder.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::CampaignId;
use crate::state::State;

/// Has a campaign email each of its remaining members once more.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemindCampaign {
    /// The campaign.
    pub campaign: CampaignId,
}

impl RemindCampaign {
    /// The permission that it needs, for all users.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for RemindCampaign {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if state.campaign(self.campaign).is_some_and(|campaign| campaign.starts > at.now) {
            return Err(Refusal::CampaignInvalid("the campaign has not started yet".into()));
        }
        let status = state.campaigns.statuses.get_mut(&self.campaign);
        status.ok_or(Refusal::CampaignUnknown)?.reminded = Some(at.now);
        Ok(())
    }
}

impl Audited for RemindCampaign {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "campaign.remind"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::campaign(state, self.campaign)
    }
}
