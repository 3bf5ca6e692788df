//! A code that the user types although the login needs none.
//!
//! A right one is used up, and gives more than the exemption does, such as a session that may add
//! methods. So a wrong one must count like any other guess.

use watchword_core::command::Proof;
use watchword_core::factor::recovery::RecoveryCode;
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::time::Timestamp;

use crate::factor::passcode::{PasscodeMatch, TypedPin};
use crate::reply::challenge::PromptKind;
use crate::request::login_context::LoginContext;
use crate::{Error, Verifier};

/// What the typed text has turned out to be.
pub(super) enum OptionalCode {
    /// A second factor, with the revision of the PIN that came with it.
    Right { second: Proof, pin: Option<u64> },
    /// A wrong guess.
    Wrong(Reason),
    /// A code that is used up, or text that could not have been right.
    NoGuess,
}

impl Verifier {
    /// Checks `typed`. `found` is the result of comparing it with the user's tokens.
    pub(super) async fn check_optional_code(
        &self,
        context: &LoginContext<'_>,
        answered: Option<(ChallengeRef, PromptKind)>,
        (found, pin): (PasscodeMatch, TypedPin),
        typed: &[u8],
    ) -> Result<OptionalCode, Error> {
        if let PasscodeMatch::Fresh { device, moving_factor } = found {
            return self
                .check_pin_of(context, Proof::Passcode { device, moving_factor }, pin)
                .await;
        }
        if let Some((challenge, PromptKind::Text)) = answered.filter(|_| !context.is_budget_spent)
            && found != PasscodeMatch::Repeated
            && let Some((passcode, pin)) = context.texted(typed)
        {
            let (passcode, is_wrong) =
                self.factors.compare_text(challenge.id, passcode.as_str())?;
            let second = Proof::Texted { passcode };
            let is_known = context.previous_proof == Some(second)
                || self.decider.open_challenge(challenge.id).is_some();
            if is_wrong {
                return self
                    .wrong_passcode(context, typed, Some(challenge.id))
                    .map(OptionalCode::Wrong);
            } else if is_known {
                return self.check_pin_of(context, second, pin).await;
            }
        }
        if let Some(second) = context.recovery(&self.keys, typed)? {
            return Ok(OptionalCode::Right { second, pin: None });
        }
        let is_used = found == PasscodeMatch::Used
            || context.earlier_denial(&self.keys, typed)? == Some(Reason::PasscodeUsed);
        if is_used || !context.could_be_code(typed) {
            return Ok(OptionalCode::NoGuess);
        }
        // Wi-Fi and VPN clients reconnect with what their user typed hours ago. A used recovery code
        // leaves no trace, but its 80 bits cannot be guessed either.
        let since = self.remembered_since(context);
        let is_recovery_code = RecoveryCode::parse(&String::from_utf8_lossy(typed)).is_some();
        if (is_recovery_code && since.is_some())
            || context.is_spent(&self.keys, typed, since.unwrap_or(context.now))?
        {
            return Ok(OptionalCode::NoGuess);
        }
        self.wrong_passcode(context, typed, None).map(OptionalCode::Wrong)
    }

    async fn check_pin_of(
        &self,
        context: &LoginContext<'_>,
        second: Proof,
        typed: TypedPin,
    ) -> Result<OptionalCode, Error> {
        Ok(match &context.user.pin {
            Some(pin) if !self.factors.is_pin(context.id, pin, typed).await? => {
                OptionalCode::Wrong(Reason::PinWrong)
            }
            pin => OptionalCode::Right { second, pin: pin.as_ref().map(|pin| pin.revision) },
        })
    }

    /// The time of the earliest login by which the client remembers the user.
    fn remembered_since(&self, context: &LoginContext<'_>) -> Option<Timestamp> {
        let LoginContext { request, id, now, .. } = context;
        let key =
            request.policy.remembering?.scope.key(*id, request.asker.client()?, request.place())?;
        self.decider
            .look(|state| state.recent_logins().get(&key, *now).map(|login| login.since).min())
    }
}
