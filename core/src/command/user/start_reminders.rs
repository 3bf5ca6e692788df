//! Records that invitations were mailed, so that reminders follow.

use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::limits::BATCH_PEOPLE_MAX;
use crate::state::State;
use crate::user::activation::CodeDigest;
use crate::user::reminder::{CodeSeed, Reminder};

/// Starts the reminders of people whose invitations a mail server has accepted. An invitation that has
/// ended meanwhile starts none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartReminders {
    /// The digest and the seed of each code.
    pub codes: Vec<(CodeDigest, CodeSeed)>,
    /// How long the invitations last, in milliseconds.
    pub for_ms: u64,
}

impl Apply for StartReminders {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { ref codes, for_ms } = *self;
        check_count(codes.len(), BATCH_PEOPLE_MAX, Countable::BatchPeople)?;
        if !state.invitation_ms().contains(&for_ms) {
            return Err(Refusal::ActivationTooLong);
        }
        for &(digest, seed) in codes {
            let Some(&invitation) = state.activations.get(&digest, at.now) else { continue };
            if state.needs_method(invitation.user) {
                let (issuer, mailed) = (invitation.issuer, at.now);
                let reminder = Reminder { seed, for_ms, issuer, mailed, count: 0 };
                state.activations.reminders.insert(invitation.user, reminder);
            }
        }
        Ok(())
    }
}
