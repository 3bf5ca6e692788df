//! Examines the answers of a user who must choose a new PIN, and records that PIN.
//!
//! If the user must change the PIN, `apply` refuses the login and uses up its passcode. If the
//! client can ask questions, the login continues: the user types a new PIN twice, and is accepted.

use watchword_core::command::{Finding, PinLogin, RenewPin};
use watchword_core::factor::digits;
use watchword_core::id::UserId;
use watchword_core::login::attempt::Reason;
use watchword_core::settings::Settings;
use watchword_core::{Applied, Refusal};
use zeroize::Zeroizing;

use crate::examine::Examination;
use crate::factor::pin::PinError;
use crate::reply::challenge::{Expected, PendingLogin, PinChange};
use crate::reply::prompt::{PromptText, prompt};
use crate::request::login_context::LoginContext;
use crate::{Error, Verifier};

impl Verifier {
    /// Examines the text that a user has typed as a new PIN.
    pub(crate) async fn examine_new_pin(
        &self,
        context: &LoginContext<'_>,
        login: PendingLogin,
        expected: PinChange,
    ) -> Result<Examination, Error> {
        let (user, challenge) = (context.id, Some(login.challenge));
        let failed = || {
            let finding = Finding::Failed(Reason::ChallengeExpired);
            Examination::Conclude { user: Some(user), challenge, finding, reply_attributes: None }
        };
        let present = context.user.pin.as_ref().map(|pin| pin.revision);
        if expected.typed.is_none() && present != Some(expected.old) {
            // Somebody has set another PIN since. The login must not reveal whether the typed text
            // is that PIN.
            return Ok(failed());
        }
        let again = |typed, template: PromptText, values: &[(&str, &str)]| {
            let login =
                PendingLogin { expected: Expected::Pin(PinChange { typed, ..expected }), ..login };
            let (asker, user) = (context.request.asker, Some(&*context.user));
            let prompt = self.decider.look(|state| prompt(state, asker, user, template, values));
            Ok(Examination::Challenge { login, prompt, reply_attributes: None })
        };
        let refused = |unfit| match unfit {
            PinError::Length { min, max } => {
                let bounds = [("{min}", &*min.to_string()), ("{max}", &*max.to_string())];
                again(None, Settings::prompt_pin_length, &bounds)
            }
            PinError::Weak => again(None, Settings::prompt_pin_weak, &[]),
            PinError::Used => again(None, Settings::prompt_pin_used, &[]),
        };
        let typed = std::str::from_utf8(context.request.credential.typed()).ok().and_then(digits);
        let pin = Zeroizing::new(typed.unwrap_or_default());
        let digest = self.factors.new_pin_digest(login.challenge.id, &pin)?;
        match expected.typed {
            None => {
                return match self.factors.try_pin(user, &pin).await? {
                    Ok(()) => again(Some(digest), Settings::prompt_pin_again, &[]),
                    Err(unfit) => refused(unfit),
                };
            }
            Some(first) if first != digest => {
                return again(None, Settings::prompt_pin_differs, &[]);
            }
            Some(_) => {}
        }
        let Some(pin) = self.renew_pin(user, expected, &pin).await? else {
            return Ok(failed());
        };
        let finding = Finding::Renewed { attempt: expected.attempt, pin };
        let reply_attributes = self.replies.attributes_of_login(&login).await?;
        Ok(Examination::Conclude { user: Some(user), challenge, finding, reply_attributes })
    }

    /// Records the PIN that a user has chosen, and returns its revision. `None`: another PIN was
    /// set meanwhile, or a factor that the user has shown does not count any more.
    async fn renew_pin(
        &self,
        user: UserId,
        PinChange { attempt, old, .. }: PinChange,
        pin: &Zeroizing<String>,
    ) -> Result<Option<u64>, Error> {
        let new = self.factors.hashed_pin(user, pin, false).await?;
        let shown_by = PinLogin::Attempt(attempt);
        match self.decider.propose(RenewPin { user, old, shown_by, pin: new }.into()).await? {
            Applied::Done | Applied::Refused(Refusal::PinReplaced) => {}
            _ => return Err(Error::UnexpectedResult),
        }
        // Another node may have recorded the PIN first, for a copy of the request.
        let present = self.decider.look(|state| state.user(user)?.pin.as_deref().cloned());
        let Some(present) = present else { return Ok(None) };
        let typed = Some(Zeroizing::new(pin.as_bytes().to_vec()));
        Ok(self.factors.is_pin(user, &present, typed).await?.then_some(present.revision))
    }
}
