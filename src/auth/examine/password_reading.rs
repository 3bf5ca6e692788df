//! Which part of the typed text a directory gets as the password.
//!
//! `summer202612` may be a password, or a password and a passcode. A node normally finds out by comparing the
//! digits with the user's tokens, and asks the directory once. That comparison is a guess which anybody can
//! make, so it has [a budget](watchword_core::State::compares_blindly). Without one, the node compares
//! nothing, and asks the directory about one reading after the other.

use std::collections::HashSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use watchword_core::client::{PasscodeInput, SecondFactor};
use watchword_core::command::Typed;
use watchword_core::factor::recovery::RecoveryCode;
use watchword_core::id::UserId;
use watchword_core::login::attempt::Reason;
use watchword_core::mutant::Mutant;
use watchword_directory::Answer;
use zeroize::Zeroizing;

use crate::factor::credential_split::{self, CredentialSplit, splits};
use crate::factor::passcode::PasscodeMatch;
use crate::request::login_context::LoginContext;
use crate::{Error, Verifier};

/// How many users a node remembers in [`WholePasswords`].
const WHOLE_PASSWORDS_MAX: usize = 100_000;

/// The readings of a typed text that a directory is asked about.
pub(super) struct PasswordReadings {
    pub(super) first: CredentialSplit,
    /// For the case that the directory finds the first one wrong.
    pub(super) second: Option<CredentialSplit>,
}

/// Users whose password has turned out to end in digits. It only saves the directory a wrong password, so
/// it is not replicated, and no disk says anything about the form of a password.
#[derive(Default)]
pub(crate) struct WholePasswords(Mutex<HashSet<UserId>>);

impl PasswordReadings {
    pub(super) fn only(first: CredentialSplit) -> Self {
        Self { first, second: None }
    }
}

impl WholePasswords {
    fn lock(&self) -> MutexGuard<'_, HashSet<UserId>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Verifier {
    /// The likeliest reading of the typed text, and perhaps another. If the client demands only the
    /// password, the end of the text is a passcode only if it matches one of the user's devices or looks
    /// like a recovery code. Otherwise `summer,202612` would be read as a password and a passcode.
    pub(super) fn read_for_directory(
        &self,
        context: &LoginContext<'_>,
        typed: &Zeroizing<Vec<u8>>,
    ) -> Result<PasswordReadings, Error> {
        if let Some(both) = credential_split::static_challenge(typed) {
            return Ok(PasswordReadings::only(both));
        }
        // Without a token, the digits at the end can only belong to the password.
        let appended = context.appended_passcode(&self.keys)?;
        let wrong_digits = appended.filter(|one| !one.is_right).and_then(|one| typed.get(one.at..));
        let appended = appended.filter(|one| one.is_right || context.has_token());
        let input = context.request.policy.passcode_input;
        let whole = || CredentialSplit::password(typed);
        let likeliest = splits(input, typed, appended, context.pin_form()).into_iter().next();
        let split = likeliest.unwrap_or_else(whole);
        let Some(passcode) = &split.passcode else {
            if wrong_digits.is_some_and(|digits| context.could_be_code(digits)) {
                context.note_missed_code();
            }
            return Ok(PasswordReadings::only(split));
        };
        let demands_more = context.demands_second_factor();
        if context.compares_blindly {
            let is_passcode = demands_more || self.is_own_code(context, passcode)?;
            return Ok(PasswordReadings::only(if is_passcode { split } else { whole() }));
        }
        let is_appended = appended.is_some_and(|one| one.at == split.password.len());
        if demands_more && !(input == PasscodeInput::Auto && is_appended) {
            return Ok(PasswordReadings::only(split));
        }
        let readings = if demands_more && !self.whole_passwords.lock().contains(&context.id) {
            PasswordReadings { first: split, second: Some(whole()) }
        } else {
            PasswordReadings { first: whole(), second: Some(split) }
        };
        // The directory must not count more wrong passwords than the lockout allows.
        let limits = context.settings.password_limits();
        let is_last_try = context.user.password_lockout.would_lock(1, context.now, limits);
        if is_last_try || Mutant::KeepTypingErrors.is_active() {
            return Ok(PasswordReadings::only(readings.first));
        }
        Ok(readings)
    }

    /// Takes note of the `answer` to the second reading. `None`: there was none. Unless the password was
    /// right, the directory has counted the first reading, too, and so must the lockout.
    pub(super) async fn note_second_reading(
        &self,
        context: &LoginContext<'_>,
        reading: &CredentialSplit,
        answer: Option<Answer>,
    ) -> Result<(), Error> {
        if !matches!(answer, Some(Answer::Right | Answer::Asks)) {
            let reason = Reason::PasswordWrong;
            return self.count_extra_failure(context, "first reading", reason, Typed::Plain).await;
        }
        let mut users = self.whole_passwords.lock();
        if users.len() >= WHOLE_PASSWORDS_MAX {
            users.clear();
        }
        if reading.passcode.is_none() {
            users.insert(context.id);
        } else {
            users.remove(&context.id);
        }
        Ok(())
    }

    /// Whether `typed` is a passcode of any of the user's tokens, or looks like a recovery code.
    fn is_own_code(&self, context: &LoginContext<'_>, typed: &[u8]) -> Result<bool, Error> {
        // The client takes no device, so the context lists none.
        let devices: Vec<_> = self.decider.look(|state| {
            let tokens = state.app_tokens_for(context.request.asker, &context.user);
            let all = state.devices_of(&context.user).chain(tokens);
            all.map(|(id, device)| (id, device.clone())).collect()
        });
        let (found, _) = context.match_passcode_of(&devices, &self.keys, typed)?;
        let is_code =
            std::str::from_utf8(typed).is_ok_and(|text| RecoveryCode::parse(text).is_some());
        let is_own = found != PasscodeMatch::Wrong || is_code;
        if !is_own && devices.iter().any(|(_, device)| device.oath().is_some()) {
            context.note_missed_code();
        }
        Ok(is_own)
    }
}

impl LoginContext<'_> {
    /// The password and the second factor in `typed`, if a separator says where they meet.
    pub(super) fn separated(&self, typed: &Zeroizing<Vec<u8>>) -> Option<CredentialSplit> {
        let all = splits(self.request.policy.passcode_input, typed, None, self.pin_form());
        all.into_iter().next().filter(|split| split.passcode.is_some())
    }

    /// Whether the policy requires more than the password of this user.
    pub(super) fn demands_second_factor(&self) -> bool {
        *self.request.policy.second_factor_for(&self.user) != SecondFactor::None
    }
}
