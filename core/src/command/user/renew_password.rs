//! Records the password that a user has chosen during a sign-in, and decides the sign-in.

use super::credentials::set_password;
use crate::access::revocation::AccountEvent;
use crate::command::audit::{Subject, own_tracer, record_traced_own_change};
use crate::command::login::expired_password::still_due;
use crate::command::login::verdict::conclude;
use crate::command::{
    Applied, Apply, Finding, FirstProof, LoginClaim, Moment, NewPassword, Refusal,
};
use crate::login::attempt::Reason;
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::notice::{NoticeAuthor, NoticeKind};

/// Goes on with a login that was refused only because its password had to be changed. One entry
/// changes the password and accepts the login, so nobody ends up with one but not the other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RenewPassword {
    /// The request. It answers the challenge of the refused attempt, which also has its finding.
    pub claim: LoginClaim,
    /// The new local password. `None`: the directory has changed the password.
    pub password: Option<NewPassword>,
}

impl Apply<Applied> for RenewPassword {
    fn apply(&self, state: &mut State, at: Moment) -> Result<Applied, Refusal> {
        let finding = self.renew(state, at).unwrap_or(Finding::Failed(Reason::ChallengeExpired));
        Ok(conclude(state, at, &LoginClaim { finding, ..self.claim.clone() }))
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        self.password.iter().flat_map(NewPassword::seals).collect()
    }
}

impl RenewPassword {
    /// Makes the change, and returns what the login has shown now. `None`: the login cannot go on,
    /// and nothing is changed.
    fn renew(&self, state: &mut State, at: Moment) -> Option<Finding> {
        let (id, due) = (self.claim.user?, still_due(state, at, &self.claim)?);
        let (subject, account) = (Subject::user(state, id), state.account(id)?);
        let before = subject.fields(state);
        let tracer = own_tracer(state, id, None);
        let own = *state.unfinished.get(self.claim.challenge?.id)?;
        let first = match (due.first, &self.password) {
            (FirstProof::Expired { directory, revision, .. }, None) => {
                FirstProof::Directory { directory, revision }
            }
            (FirstProof::Password { .. }, Some(new)) if !new.is_temporary => {
                let next_attempt = state.attempts.next();
                set_password(state.user_mut(id)?, Some(new), at, next_attempt);
                FirstProof::Password { revision: at.index }
            }
            _ => return None,
        };
        state.guesses.remove(&id);
        // All of the user's unfinished logins end, except for this one.
        state.revoke(id, AccountEvent::PasswordChanged);
        state.unfinished.insert(own);
        record_traced_own_change(state, at, id, "user.password", subject, &before, tracer);
        if self.password.is_none() {
            state.note_renewed_password(id, at.now);
        }
        let address = self.claim.remote.as_str().into();
        let author = NoticeAuthor::Person { browser: self.claim.browser, address };
        state.add_notice(at.index, account.notice(at.now, NoticeKind::Password).by(author));
        Some(Finding::Proven { first, second: due.second, pin: due.pin })
    }
}
