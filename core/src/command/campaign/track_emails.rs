//! Claims a campaign's emails, and records their results; see [`crate::campaign::outreach`].

use crate::access::revocation::Issuer;
use crate::campaign::outreach::{EmailState, NewCode};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::id::{CampaignId, UserId};
use crate::limits::BATCH_PEOPLE_MAX;
use crate::state::State;

/// Records the results of the last emails and claims the next ones, so that each batch takes one entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrackEmails {
    /// The campaign.
    pub campaign: CampaignId,
    /// What has become of claimed emails.
    pub results: Vec<(UserId, EmailState)>,
    /// The users to email, each with a code in case they need one. If one of these emails is not due, the
    /// entry is refused. So a proposer whose entry is accepted is the only one to send them.
    pub claims: Vec<(UserId, NewCode)>,
}

impl Apply for TrackEmails {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { campaign, ref results, ref claims } = *self;
        check_count(results.len() + claims.len(), BATCH_PEOPLE_MAX, Countable::BatchPeople)?;
        state.campaign(campaign).ok_or(Refusal::CampaignUnknown)?;
        let is_due =
            |user| state.next_campaign_email(campaign, user, at.now).is_some_and(|it| it <= at.now);
        if !claims.iter().all(|&(user, _)| is_due(user)) {
            return Err(Refusal::NoChange);
        }
        for &(user, result) in results {
            settle(state, campaign, user, result);
        }
        for &(user, code) in claims {
            let needs_code = state.gets_campaign_code(user)
                && state.can_use_portal(user)
                && !state.activations.invites(user, at.now);
            if needs_code {
                state.issue_campaign_code(campaign, user, code, Some(Issuer::Host));
            }
            let email = Some((at.now, EmailState::Claimed));
            let has_outbox = state.rules().has_outbox;
            state.change_outreach(campaign, user, |outreach| {
                outreach.sent = outreach.last_sent().filter(|_| has_outbox);
                outreach.email = email;
                // A letter has the code that has ended.
                outreach.printed = outreach.printed.filter(|_| !(needs_code && has_outbox));
            });
        }
        Ok(())
    }
}

fn settle(state: &mut State, campaign: CampaignId, user: UserId, result: EmailState) {
    let earlier = state.outreach(campaign, user);
    let Some((time, EmailState::Claimed)) = earlier.email else { return };
    let sent = u32::from(result == EmailState::Sent);
    let accepted = (result == EmailState::Sent && state.rules().has_outbox).then_some(state.time);
    state.change_outreach(campaign, user, |outreach| {
        outreach.email = Some((time, result));
        outreach.sent = accepted.or(outreach.sent);
        outreach.emails = outreach.emails.saturating_add(sent);
    });
    if let Some(status) = state.campaigns.statuses.get_mut(&campaign) {
        status.emails = status.emails.saturating_add(sent);
    }
    // The portal would ask for a code that the user has never seen.
    let is_unseen =
        result == EmailState::Rejected && earlier.emails == 0 && earlier.printed.is_none();
    let invitation = state.activations.of_user(user, state.time).copied();
    if let Some(code) =
        invitation.filter(|it| it.campaign.is_some_and(|it| it.campaign == campaign))
        && is_unseen
    {
        state.activations.forget(&code.digest);
    }
}
