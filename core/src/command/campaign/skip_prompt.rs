//! Records that a user has put a campaign's prompt off.

use crate::command::{Apply, Moment, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Counts the skip of the prompt that `user` is shown, and hides that until the next day.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkipPrompt {
    /// The user.
    pub user: UserId,
}

impl Apply for SkipPrompt {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let (campaign, _) = state.campaign_prompt(self.user, at.now).ok_or(Refusal::NoChange)?;
        state.change_outreach(campaign, self.user, |outreach| {
            outreach.skipped = Some(at.now);
            outreach.skips = outreach.skips.saturating_add(1);
        });
        Ok(())
    }
}
