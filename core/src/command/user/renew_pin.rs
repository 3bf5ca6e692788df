//! Sets the PIN that a user has chosen during a login.

use super::credentials::next_pin;
use crate::command::audit::{Subject, own_tracer, record_traced_own_change};
use crate::command::login::answer_challenge::answer;
use crate::command::login::challenge::stands;
use crate::command::login::check::shown_before;
use crate::command::{Applied, Apply, ChallengeReport, Moment, NewPin, Refusal};
use crate::id::{ChallengeId, DeviceId, UserId};
use crate::login::challenge::ChallengeRef;
use crate::login::challenge::open_challenge::Approval;
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::Pin;

/// Sets the PIN that a user has chosen. In a call, this approves the login as well.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RenewPin {
    /// The user.
    pub user: UserId,
    /// Revision of the PIN that the user has shown.
    pub old: u64,
    /// The login that has shown it.
    pub shown_by: PinLogin,
    /// The new one.
    pub pin: NewPin,
}

impl Apply<Applied> for RenewPin {
    fn apply(&self, state: &mut State, at: Moment) -> Result<Applied, Refusal> {
        let Self { user: id, old, shown_by, pin: ref new } = *self;
        let user = state.user(id).ok_or(Refusal::UserUnknown)?;
        let still_counts = |pin: &Pin| match shown_by {
            PinLogin::Attempt(attempt) => {
                attempt >= pin.renewable_from
                    && (!state.rules().links_attempts || has_shown(state, id, attempt))
            }
            PinLogin::Call { challenge, phone } => {
                user.devices.contains(&phone) && stands(state, at, challenge, id)
            }
        };
        if !user.pin.as_deref().is_some_and(|pin| pin.revision == old && still_counts(pin)) {
            return Err(Refusal::PinReplaced);
        }
        let subject = Subject::user(state, id);
        let before = subject.fields(state);
        let tracer = own_tracer(state, id, None);
        let user = state.user_mut(id).ok_or(Refusal::UserUnknown)?;
        user.pin = Some(next_pin(user, new, at)?);
        record_traced_own_change(state, at, id, "user.pin", subject, &before, tracer);
        Ok(match shown_by {
            PinLogin::Attempt(_) => Applied::Done,
            // One entry does both, so that no user ends up with a new PIN and a refused login.
            PinLogin::Call { challenge, phone } => {
                let approval = Approval { device: phone, pin: Some(at.index) };
                answer(state, at, challenge, ChallengeReport::Approved(approval))
            }
        })
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        vec![&self.pin.hash]
    }
}

/// The login in which the user showed the PIN that is being replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PinLogin {
    /// The attempt with this number, which was refused because the PIN had to be changed.
    Attempt(u64),
    /// A login that waits for its user, who is on the phone.
    Call {
        /// Its challenge.
        challenge: ChallengeId,
        /// The phone.
        phone: DeviceId,
    },
}

/// Whether this attempt of the user has shown both factors, and waits for a new PIN.
fn has_shown(state: &State, user: UserId, attempt: u64) -> bool {
    let earlier = state.attempts.get(attempt).filter(|earlier| earlier.user == Some(user));
    earlier.is_some_and(|earlier| {
        let challenge = ChallengeRef::of_renewal(earlier);
        shown_before(state, challenge.id, attempt).is_some()
    })
}
