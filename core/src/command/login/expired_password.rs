//! Logins whose password is right, but has expired or must be changed.
//!
//! Such a login is refused, and its second factor is used up. At the nodes' own pages it goes on when
//! its user has chosen a new password; see [`RenewPassword`](crate::command::RenewPassword).

use super::check::{Ruling, decide, progress};
use crate::command::{Finding, FirstProof, LoginClaim, Moment, Proof};
use crate::id::UserId;
use crate::login::attempt::{Acceptance, Reason, Verdict};
use crate::login::challenge::ChallengeRef;
use crate::login::challenge::unfinished::{LoginProgress, PasswordDue};
use crate::state::State;
use crate::time::Timestamp;

/// The ruling on a login that would be accepted as `shown`. `None`: its password is good.
pub(super) fn refuse_expired(
    state: &State,
    claim: &LoginClaim,
    shown: PasswordDue,
) -> Option<Ruling> {
    let reason = state.password_expiry(claim.user?, shown.first)?;
    // With a bypass or a remembered browser, a stolen password would be enough to set a new one.
    let is_proved = shown.second.is_shown()
        || claim.user.and_then(|user| state.user(user)).is_some_and(|it| it.devices.is_empty());
    let goes_on = is_proved && claim.asker.is_login() && state.is_at_pages(claim.asker);
    let progress = goes_on.then_some(LoginProgress::PasswordDue(shown));
    Some(Ruling { progress, ..Verdict::Refused(reason).into() })
}

/// If `claim` goes on with a new password: by what its login has shown a device's `second` factor.
/// That is used up, so it cannot be checked again.
pub(super) fn device_shown_before(
    state: &State,
    claim: &LoginClaim,
    second: Proof,
) -> Option<Acceptance> {
    let due = waiting(state, claim).filter(|due| due.second == second)?;
    due.by.device().map(|_| due.by)
}

/// What the login has shown that `claim` continues, if that waits for a new password.
fn waiting(state: &State, claim: &LoginClaim) -> Option<PasswordDue> {
    let challenge = claim.challenge?;
    let LoginProgress::PasswordDue(due) = progress(state, challenge)? else { return None };
    let earlier = state.attempts.get(state.unfinished.get(challenge.id)?.attempt)?;
    let is_its = (earlier.user, earlier.asker) == (claim.user, claim.asker)
        && challenge == ChallengeRef::of_renewal(earlier);
    is_its.then_some(due)
}

/// The same, if everything that the login has shown still counts.
pub(in crate::command) fn still_due(
    state: &State,
    at: Moment,
    claim: &LoginClaim,
) -> Option<PasswordDue> {
    let due = waiting(state, claim)?;
    let finding = Finding::Proven { first: due.first, second: due.second, pin: due.pin };
    let again = decide(state, at, &LoginClaim { finding, ..claim.clone() }, None).ok()?;
    (again.progress == Some(LoginProgress::PasswordDue(due))).then_some(due)
}

impl State {
    /// Why the password that `user` has shown as `first` lets nobody in. `None`: it is good.
    pub fn password_expiry(&self, user: UserId, first: FirstProof) -> Option<Reason> {
        match first {
            FirstProof::Expired { is_reset: true, .. } => Some(Reason::PasswordMustChange),
            FirstProof::Expired { .. } => Some(Reason::PasswordExpired),
            FirstProof::Password { revision } => {
                let password = self.user(user)?.password.as_ref()?;
                (password.is_temporary && password.revision == revision)
                    .then_some(Reason::PasswordMustChange)
            }
            _ => None,
        }
    }

    /// The password that the user of `claim` may replace at `now`. A node asks before it has a
    /// directory change the password, because `apply` cannot take that back.
    pub fn password_to_renew(&self, claim: &LoginClaim, now: Timestamp) -> Option<FirstProof> {
        let now = now.max(self.time);
        let at = Moment { index: 0, now, stamped: now, issuer: None };
        still_due(self, at, claim).map(|due| due.first)
    }

    /// The password of the login that waits for a new one after the attempt with this number.
    pub fn password_due_after(&self, attempt: u64) -> Option<FirstProof> {
        let challenge = ChallengeRef::of_renewal(self.attempts.get(attempt)?);
        match self.unfinished.get(challenge.id).filter(|it| it.attempt == attempt)?.progress {
            LoginProgress::PasswordDue(due) => Some(due.first),
            _ => None,
        }
    }
}
