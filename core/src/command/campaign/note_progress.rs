//! Records how far a campaign is.

use crate::campaign::Progress;
use crate::command::{Apply, Moment, Refusal};
use crate::id::CampaignId;
use crate::limits::{CAMPAIGN_PROGRESS_MAX, CAMPAIGN_TAIL_MS};
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};

/// Adds a day to the chart of a campaign. The leader counts, because `apply` must not read all users.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteProgress {
    /// The campaign.
    pub campaign: CampaignId,
    /// Members who have met the goal.
    pub done: u32,
    /// Members who have not.
    pub remaining: u32,
}

impl Apply for NoteProgress {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { campaign, done, remaining } = *self;
        if !state.is_progress_due(campaign, at.now) {
            return Err(Refusal::NoChange);
        }
        let status = state.campaigns.statuses.get_mut(&campaign).ok_or(Refusal::CampaignUnknown)?;
        let excess = (status.progress.len() + 1).saturating_sub(CAMPAIGN_PROGRESS_MAX);
        let today = Progress { time: at.now, done, remaining };
        status.progress = status.progress.iter().skip(excess).copied().chain([today]).collect();
        Ok(())
    }
}

impl State {
    /// Whether the chart of the campaign `id` needs another day at `now`.
    pub fn is_progress_due(&self, id: CampaignId, now: Timestamp) -> bool {
        self.campaign(id).zip(self.campaign_status(id)).is_some_and(|(campaign, status)| {
            (campaign.starts..campaign.deadline.plus_ms(CAMPAIGN_TAIL_MS)).contains(&now)
                && status.progress.last().is_none_or(|last| now.ms_since(last.time) >= DAY_MS)
        })
    }
}
