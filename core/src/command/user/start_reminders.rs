//! Records that invitations were mailed, so that reminders follow.

use crate::access::revocation::Issuer;
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::limits::BATCH_PEOPLE_MAX;
use crate::state::State;
use crate::sync::InvitationState;
use crate::user::activation::{Activation, CodeDigest};
use crate::user::reminder::{CodeSeed, Reminder, mailbox_of};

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
            let Activation { user: id, issuer, .. } = invitation;
            let Some(user) = state.user(id) else { continue };
            let is_of_source = issuer == Some(Issuer::Host)
                && user.link.as_ref().is_some_and(|it| it.invitation == InvitationState::Sending);
            let (mailbox, automatic) = (mailbox_of(user), is_of_source.then_some(digest));
            let reminder =
                Reminder { seed, for_ms, issuer, mailed: at.now, count: 0, mailbox, automatic };
            state.activations.reminders.insert(id, reminder);
            state.revoke_reminders_of(id);
        }
        Ok(())
    }
}
