//! Issues a printed letter.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::revocation::Issuer;
use crate::campaign::Standing;
use crate::campaign::outreach::NewCode;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, InviteApp, Moment, Refusal};
use crate::id::{CampaignId, UserId};
use crate::state::State;

/// Records a letter to a remaining member of a campaign. If its code is a new one, a lost letter stops
/// working, and the campaign emails the new link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IssueLetter {
    /// The campaign.
    pub campaign: CampaignId,
    /// The user.
    pub user: UserId,
    /// The code, in case the user [gets one](State::gets_campaign_code).
    pub code: NewCode,
}

impl IssueLetter {
    /// The permission that it needs.
    pub const PERMISSION: Permission = InviteApp::PERMISSION;
}

impl Apply for IssueLetter {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { campaign, user, code } = *self;
        let record = state.campaign(campaign).ok_or(Refusal::CampaignUnknown)?;
        state.user(user).ok_or(Refusal::UserUnknown)?;
        if state.standing(record, user, at.now) != Some(Standing::Remaining) {
            let reason = "the user has met the goal, or is not in the campaign";
            return Err(Refusal::CampaignInvalid(reason.into()));
        }
        if state.gets_campaign_code(user) {
            let open = state.activations.of_user(user, at.now);
            let ends_link = open.is_some_and(|it| it.digest != code.digest)
                && state.outreach(campaign, user).last_sent().is_some();
            state.issue_campaign_code(campaign, user, code, at.issuer);
            if ends_link && state.rules().has_outbox {
                state.email_again(campaign, user);
            }
        }
        state.change_outreach(campaign, user, |outreach| outreach.printed = Some(at.now));
        Ok(())
    }
}

impl Audited for IssueLetter {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        // Anyone who sees a guest's code can then sign in as the guest.
        if state.has_guest_code(self.user) && state.rules().has_outbox {
            state.check_permission(actor, Permission::EditUsers, Some(self.user))?;
            // The code ends only with its issuer's rights, so nobody else may see it.
            let invitation = state.activations.of_user(self.user, state.time);
            let printer = state.issuer(actor);
            if printer != Some(Issuer::Host) && printer != invitation.and_then(|it| it.issuer) {
                let reason = "somebody else has invited this guest; to print a letter, invite the guest again";
                return Err(Refusal::CampaignInvalid(reason.into()));
            }
        }
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.letter"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::user(state, self.user)
    }
}
