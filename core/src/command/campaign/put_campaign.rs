//! Adds or edits a campaign.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::campaign::{Campaign, CampaignStatus, Goal};
use crate::client::built_in;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::{check_count, check_text};
use crate::command::{Apply, Countable, Moment, Refusal, Text};
use crate::id::{CampaignId, ClientId};
use crate::limits::{
    ALLOWED_GROUPS_MAX, CAMPAIGN_MS_MAX, CAMPAIGN_REMINDER_DAYS_MAX, CAMPAIGNS_MAX,
    LONG_TEXT_BYTES_MAX,
};
use crate::login::access::policy::needs_second;
use crate::login::attempt::Asker;
use crate::state::State;

/// Adds a campaign, or replaces the one with this id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutCampaign {
    /// Drawn at random by the proposer, or that of the campaign to replace.
    pub id: CampaignId,
    /// The campaign.
    pub campaign: Campaign,
}

impl PutCampaign {
    /// The permissions that it needs: it invites users, and changes what applications accept.
    pub const PERMISSIONS: [Permission; 2] = [Permission::EditUsers, Permission::EditClients];
}

impl Apply for PutCampaign {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let id = self.id;
        let campaign = Campaign {
            groups: sorted(&self.campaign.groups),
            grace_clients: sorted(&self.campaign.grace_clients),
            ..self.campaign.clone()
        };
        check_text(&campaign.name, true, Text::CampaignName)?;
        if state.campaign_by_name(&campaign.name).is_some_and(|(other, _)| other != id) {
            return Err(Refusal::CampaignExists(campaign.name));
        }
        let earlier = state.campaign(id).cloned();
        let count = state.campaigns.records.len() + usize::from(earlier.is_none());
        check_count(count, CAMPAIGNS_MAX, Countable::Campaigns)?;
        check_count(campaign.groups.len(), ALLOWED_GROUPS_MAX, Countable::AllowedGroups)?;
        if campaign.groups.iter().any(|name| state.group_by_name(name).is_none()) {
            return Err(Refusal::GroupUnknown);
        }
        check_plan(&campaign, at)?;
        campaign.grace_clients.iter().try_for_each(|&client| check_grace(state, client))?;

        let has_moved = earlier.as_ref().is_some_and(|it| it.deadline != campaign.deadline);
        state.campaigns.records.insert(id, Arc::new(campaign));
        if earlier.is_none() {
            state.campaigns.statuses.insert(id, CampaignStatus::default());
        }
        if has_moved {
            state.follow_campaign_codes(id);
        }
        Ok(())
    }
}

fn sorted<T: Clone + Ord>(items: &[T]) -> Arc<[T]> {
    let mut items = items.to_vec();
    items.sort_unstable();
    items.dedup();
    items.into()
}

fn check_plan(campaign: &Campaign, at: Moment) -> Result<(), Refusal> {
    let Campaign { goal, starts, deadline, text, reminder_days, grace_clients, .. } = campaign;
    let is_own_successor =
        matches!(goal, Goal::Retire { retired, wanted } if wanted.contains(retired));
    let has_control = text.chars().any(|letter| letter.is_control() && letter != '\n');
    let faults = [
        (goal.wanted().is_empty(), "choose at least one method for users to set up"),
        (is_own_successor, "the retired method cannot also be one that users set up"),
        (deadline <= starts, "the deadline must be after the start"),
        (deadline.ms_since(at.now) > CAMPAIGN_MS_MAX, "the deadline must be within two years"),
        (text.len() > LONG_TEXT_BYTES_MAX, "the message cannot exceed 2,000 bytes"),
        (has_control, "the message cannot contain control characters"),
        (*reminder_days > CAMPAIGN_REMINDER_DAYS_MAX, "reminders must be at most 90 days apart"),
        (
            *goal != Goal::Enrol && !grace_clients.is_empty(),
            "only an enrolment campaign can have a grace period",
        ),
    ];
    match faults.into_iter().find(|(holds, _)| *holds) {
        Some((_, reason)) => Err(Refusal::CampaignInvalid(reason.into())),
        None => Ok(()),
    }
}

fn check_grace(state: &State, id: ClientId) -> Result<(), Refusal> {
    let client = state.client(id).ok_or(Refusal::ClientUnknown)?;
    if built_in(id).is_some() || needs_second(state, Asker::Client(id)) {
        let reason = format!("application {:?} cannot have a grace period", client.name);
        return Err(Refusal::CampaignInvalid(reason.into()));
    }
    Ok(())
}

pub(super) fn authorize_campaign(state: &State, actor: &Actor) -> Result<(), Refusal> {
    PutCampaign::PERMISSIONS.into_iter().try_for_each(|it| state.check_permission(actor, it, None))
}

impl Audited for PutCampaign {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_campaign(state, actor)
    }

    fn action(&self) -> &'static str {
        "campaign.set"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.campaign.name, Target::Campaign(self.id))
    }
}
