//! Records the first password of an invited guest.

use super::credentials::set_password;
use crate::command::audit::{Subject, own_tracer, record_traced_own_change};
use crate::command::{Apply, Moment, NewPassword, Refusal};
use crate::id::UserId;
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::activation::CodeDigest;

/// Sets the local password of a user whose invitation allows that. It works once, and never replaces one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChoosePassword {
    /// The digest of the invitation's code.
    pub digest: CodeDigest,
    /// The user for whom the password is sealed.
    pub user: UserId,
    /// The password.
    pub password: NewPassword,
}

impl Apply for ChoosePassword {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let id = self.user;
        if state.guest_with_code(&self.digest, at.now) != Some(id) {
            return Err(Refusal::ActivationUnknown);
        }
        let subject = Subject::user(state, id);
        let before = subject.fields(state);
        let tracer = own_tracer(state, id, None);
        let next_attempt = state.attempts.next();
        let user = state.user_mut(id).ok_or(Refusal::UserUnknown)?;
        set_password(user, Some(&self.password), at, next_attempt);
        state.activations.end_password_choice(&self.digest);
        state.guests.remove(&id);
        record_traced_own_change(state, at, id, "user.password", subject, &before, tracer);
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        self.password.seals().collect()
    }
}

impl State {
    /// The user who may choose a password at `now` with the invitation that has this `digest`.
    pub fn guest_with_code(&self, digest: &CodeDigest, now: Timestamp) -> Option<UserId> {
        let id = self.activations.get(digest, now).filter(|it| it.chooses_password)?.user;
        let user = self.user(id)?;
        (self.password_choice_obstacle(user).is_none() && self.is_admitted(id)).then_some(id)
    }
}
