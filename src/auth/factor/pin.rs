//! PINs: which ones a user may choose, and the login that continues when its user has chosen a new
//! one.
//!
//! If the user must change the PIN, `apply` refuses the login and uses up its passcode. If the
//! client can ask questions, the login continues: the user types a new PIN twice, and is accepted.

use std::sync::Arc;

use watchword_core::command::{Decision, Finding, NewPin, PinLogin, RenewPin};
use watchword_core::factor::digits;
use watchword_core::factor::pin::is_weak;
use watchword_core::id::{ChallengeId, UserId};
use watchword_core::limits::PIN_DIGITS;
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::settings::Settings;
use watchword_core::user::Pin;
use watchword_core::{Applied, Refusal};
use watchword_keys::Owner;
use zeroize::Zeroizing;

use crate::examine::Examination;
use crate::factor::passcode::TypedPin;
use crate::reply::challenge::{Expected, PendingLogin, PinChange};
use crate::reply::prompt::{PromptText, prompt};
use crate::request::login_context::LoginContext;
use crate::{Error, Logins, Outcome, Request, hash_password};

/// Why digits cannot be a user's next PIN.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PinError {
    /// They are too few or too many.
    #[error("the PIN must be {min} to {max} digits")]
    Length {
        /// Fewest.
        min: u64,
        /// Most.
        max: u8,
    },
    /// An attacker would guess them first.
    #[error(
        "the PIN cannot contain 3 sequential or repeated digits, or 4 consecutive digits of the \
         phone number"
    )]
    Weak,
    /// They are the present PIN, or an earlier one.
    #[error("this PIN was used before")]
    Used,
}

impl Logins {
    /// Whether the settings allow `pin` as the user's next PIN.
    ///
    /// # Errors
    /// When `pin` cannot be compared with earlier PINs.
    pub async fn try_pin(&self, user: UserId, pin: &str) -> Result<Result<(), PinError>, Error> {
        let state = self.cluster.state();
        let Some(record) = state.user(user) else { return Ok(Ok(())) };
        let settings = state.settings();
        let (min, max) = (settings.pin_digits_min(), *PIN_DIGITS.end());
        if !(min..=u64::from(max)).contains(&(pin.len() as u64)) {
            return Ok(Err(PinError::Length { min, max }));
        }
        let phones = state.devices_of(record).filter_map(|(_, device)| device.phone());
        if settings.pin_weak() == 0 && is_weak(pin, phones.map(|phone| &*phone.number)) {
            return Ok(Err(PinError::Weak));
        }
        // The present PIN is never allowed, whatever the settings say.
        let known = usize::try_from(settings.pin_history()).unwrap_or(usize::MAX).saturating_add(1);
        for hash in record.pin.iter().flat_map(|pin| pin.hashes()).take(known) {
            let hash = self.keys.open(Owner::UserPin(user), hash).map_err(Error::Challenge)?;
            let typed = Zeroizing::new(pin.as_bytes().to_vec());
            if self.passwords.verify(typed, Some(hash)).await? {
                return Ok(Err(PinError::Used));
            }
        }
        Ok(Ok(()))
    }

    /// Hashes and seals a PIN for the log.
    ///
    /// # Errors
    /// When it cannot be hashed or sealed.
    pub async fn hashed_pin(
        &self,
        user: UserId,
        pin: &Zeroizing<String>,
        is_temporary: bool,
    ) -> Result<NewPin, Error> {
        let clear = pin.clone();
        let hash = watchword_cluster::off_thread(move || hash_password(clear.as_bytes())).await;
        let hash = hash.ok().and_then(Result::ok).ok_or(Error::Password)?;
        let hash = self.keys.seal(Owner::UserPin(user), hash.as_bytes());
        let digits = u8::try_from(pin.len()).unwrap_or(u8::MAX);
        Ok(NewPin { hash: hash.map_err(Error::Challenge)?, digits, is_temporary })
    }

    /// Asks for a new PIN, after a login that was refused because the PIN must be changed. `None`:
    /// the login cannot continue any more.
    pub(crate) fn ask_for_pin(
        &self,
        request: &Request,
        decision: Decision,
    ) -> Result<Option<Outcome>, Error> {
        let found = self.cluster.look(|state| {
            let attempt = state.attempts().get(decision.attempt)?;
            let user = attempt.user?;
            let old = state.user(user)?.pin.as_ref()?.revision;
            let expected = Expected::Pin(PinChange { attempt: decision.attempt, old, typed: None });
            let (cluster, challenge) = (state.decider_id(), ChallengeRef::of_renewal(attempt));
            let reply = decision.has_reply.then_some(request.id);
            Some(PendingLogin { reply, ..PendingLogin::new(cluster, user, challenge, expected) })
        });
        let Some(login) = found else { return Ok(None) };
        request.trace_step(format_args!("PIN change required; prompting for a new PIN"));
        let prompt = self.cluster.look(|state| {
            let user = state.user(login.user).map(Arc::as_ref);
            prompt(state, request.asker, user, Settings::prompt_pin, &[])
        });
        self.issue_challenge(request, login, prompt).map(Some)
    }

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
            let prompt = self.cluster.look(|state| prompt(state, asker, user, template, values));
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
        let digest = self.new_pin_digest(login.challenge.id, &pin)?;
        match expected.typed {
            None => {
                return match self.try_pin(user, &pin).await? {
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
        let reply_attributes = self.attributes_of_login(&login).await?;
        Ok(Examination::Conclude { user: Some(user), challenge, finding, reply_attributes })
    }

    /// The digest of a new PIN. It is kept until the user types the PIN again.
    pub(crate) fn new_pin_digest(&self, id: ChallengeId, pin: &str) -> Result<[u8; 16], Error> {
        self.keys.short_digest("new PIN", &[&id.0, pin.as_bytes()]).map_err(Error::Challenge)
    }

    /// Records the PIN that a user has chosen, and returns its revision. `None`: another PIN was
    /// set meanwhile, or a factor that the user has shown does not count any more.
    async fn renew_pin(
        &self,
        user: UserId,
        PinChange { attempt, old, .. }: PinChange,
        pin: &Zeroizing<String>,
    ) -> Result<Option<u64>, Error> {
        let new = self.hashed_pin(user, pin, false).await?;
        let shown_by = PinLogin::Attempt(attempt);
        match self.propose(RenewPin { user, old, shown_by, pin: new }.into()).await? {
            Applied::Done | Applied::Refused(Refusal::PinReplaced) => {}
            _ => return Err(Error::UnexpectedResult),
        }
        // Another node may have recorded the PIN first, for a copy of the request.
        let present = self.cluster.look(|state| state.user(user)?.pin.as_deref().cloned());
        let Some(present) = present else { return Ok(None) };
        let typed = Some(Zeroizing::new(pin.as_bytes().to_vec()));
        Ok(self.is_pin(user, &present, typed).await?.then_some(present.revision))
    }

    /// Whether `typed` is the user's PIN.
    pub(crate) async fn is_pin(
        &self,
        user: UserId,
        pin: &Pin,
        typed: TypedPin,
    ) -> Result<bool, Error> {
        let Some(typed) = typed else { return Ok(false) };
        // Other text is no PIN, but comparing it takes the same time.
        let pin_typed = std::str::from_utf8(&typed).ok().and_then(digits);
        // In an imported PIN, a hyphen or a blank may count.
        let pin_typed = pin_typed.filter(|_| !pin.is_imported());
        let typed = pin_typed.map_or(typed, |digits| Zeroizing::new(digits.into_bytes()));
        let hash = self.keys.open(Owner::UserPin(user), &pin.hash);
        let hash = hash.map_err(Error::Challenge)?;
        self.passwords.verify(typed, Some(hash)).await
    }
}
