//! Records once a day how far each campaign is.

use std::time::Duration;

use watchword_admin_kit::outbox::time_of;
use watchword_admin_kit::{AdminError, LeaderTask, Replica, Result};
use watchword_base::compiled_here;
use watchword_cluster::off_thread;
use watchword_core::campaign::Standing;
use watchword_core::command::NoteProgress;
use watchword_core::id::CampaignId;
use watchword_core::state::State;

use super::members;

pub struct ProgressRecorder {
    pub replica: Replica,
}

#[compiled_here]
impl LeaderTask for ProgressRecorder {
    const INTERVAL: Duration = Duration::from_secs(1);
    const FAILURE: &str = "cannot record the progress of a campaign; will retry";

    async fn step(&mut self) -> Result<()> {
        let Some(campaign) = self.replica.cluster.look(due_campaign) else { return Ok(()) };
        let state = self.replica.cluster.state();
        let progress = off_thread(move || count(&state, campaign)).await;
        let progress = progress.map_err(|_| AdminError::UnexpectedResult)?;
        self.replica.propose_unless_overtaken(progress.into()).await
    }
}

fn due_campaign(state: &State) -> Option<CampaignId> {
    state.campaigns().map(|(id, _)| id).find(|&id| state.is_progress_due(id, time_of(state)))
}

/// Blocks.
fn count(state: &State, id: CampaignId) -> NoteProgress {
    let mut progress = NoteProgress { campaign: id, done: 0, remaining: 0 };
    let Some(campaign) = state.campaign(id) else { return progress };
    let now = time_of(state);
    for user in members(state, campaign) {
        match state.standing(campaign, user, now) {
            Some(Standing::Done) => progress.done += 1,
            Some(Standing::Remaining) => progress.remaining += 1,
            None => {}
        }
    }
    progress
}
