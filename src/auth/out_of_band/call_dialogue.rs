//! The dialogue in a call: what the user hears, and what each key does. It is the same whether this
//! node makes the call or a provider does.
//!
//! `#` approves the login; a user who has a PIN types it first. `0#` reports a fraud. A user who
//! types a star after the PIN, or whose PIN has expired, must choose a new PIN first.

use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::Applied;
use watchword_core::command::{ChallengeReport, ContactFailure, PinLogin, RenewPin};
use watchword_core::factor::digits;
use watchword_core::format::codec;
use watchword_core::id::{ChallengeId, DeviceId};
use watchword_core::login::access::policy;
use watchword_core::login::attempt::Verdict;
use watchword_core::login::challenge::open_challenge::Approval;
use watchword_core::recording::Prompt;
use watchword_keys::{KeyError, Keyring, Owner};
use zeroize::Zeroizing;

use crate::out_of_band::call::CalledUser;
use crate::out_of_band::challenge_result::awaits_renewal;
use crate::{Error, Prompts};

/// How often a user may press something wrong, or nothing, in one call.
const TRIES: u8 = 3;
/// The key that reports that somebody else is trying to log in.
pub(crate) const FRAUD: &str = "0";
/// The key that confirms the report.
const CONFIRM_FRAUD: &str = "1";
/// The key after a PIN that the user wants to change.
const CHANGE: char = '*';
/// How many bytes a [`DialogueState`] may take when it is decoded.
const TURN_BYTES_MAX: usize = 256;

/// The state of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DialogueState {
    pub(crate) step: DialogueStep,
    tries_left: u8,
}

/// What the user was asked for last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum DialogueStep {
    /// Whether it is the user who is logging in.
    Login,
    /// Whether it is really somebody else.
    Fraud,
    /// A new PIN. The user has shown the old one, which has this revision.
    NewPin { old: u64 },
    /// The new PIN again. `typed` is its digest from the first time.
    PinAgain { old: u64, typed: [u8; 16] },
}

/// How a call goes on.
pub(crate) enum NextPrompt {
    /// The user hears this, and can answer.
    Ask(Prompt, DialogueState),
    /// The user hears this, and the call ends.
    End(Prompt),
    /// The call ends, because probably nobody was there, for this reason. The user is asked in
    /// another way.
    Leave(ContactFailure),
}

impl DialogueState {
    /// The call has just begun.
    pub(crate) const FIRST: Self = Self { step: DialogueStep::Login, tries_left: TRIES };

    /// Seals the state for a provider, which must send it back. The provider cannot forge one. This
    /// matters because a state may prove that the user has shown the PIN.
    pub(crate) fn seal(self, keys: &Keyring, challenge: ChallengeId) -> Result<String, KeyError> {
        let text = codec::encode(&self).map_err(|_| KeyError::Seal)?;
        let sealed = keys.seal(Owner::Call(challenge), &text)?;
        Ok(BASE64URL_NOPAD.encode(sealed.as_bytes()))
    }

    /// Opens a state that was sealed for this challenge.
    pub(crate) fn open(keys: &Keyring, challenge: ChallengeId, text: &str) -> Option<Self> {
        let sealed = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
        let text = keys.open_bytes(Owner::Call(challenge), &sealed).ok()?;
        codec::decode::<_, TURN_BYTES_MAX>(&text).ok()
    }

    /// The same, but this is the last try.
    pub(crate) fn with_one_try(self) -> Self {
        Self { tries_left: 1, ..self }
    }
}

/// A call in which the user was asked for something.
#[derive(Clone, Copy)]
pub(crate) struct Dialogue<'a> {
    pub(crate) callee: &'a CalledUser,
    pub(crate) phone: DeviceId,
    pub(crate) progress: DialogueState,
}

impl Dialogue<'_> {
    /// Whether `#` alone is an answer.
    pub(crate) fn takes_hash_alone(self) -> bool {
        self.progress.step == DialogueStep::Login && self.callee.pin.is_none()
    }

    /// Asks for something else.
    fn ask(self, step: DialogueStep) -> NextPrompt {
        NextPrompt::Ask(self.callee.prompt(step), DialogueState { step, ..self.progress })
    }
}

impl CalledUser {
    /// The message that asks the user for this.
    pub(crate) fn prompt(&self, step: DialogueStep) -> Prompt {
        match step {
            DialogueStep::Login if self.pin.is_some() => Prompt::GreetingPin,
            DialogueStep::Login => Prompt::Greeting,
            DialogueStep::Fraud => Prompt::ConfirmFraud,
            DialogueStep::NewPin { .. } => Prompt::NewPin,
            DialogueStep::PinAgain { .. } => Prompt::NewPinAgain,
        }
    }
}

impl Prompts {
    /// Processes the keys that the user has pressed before `#`, or the reason why there are none.
    pub(crate) async fn process_keys(
        &self,
        dialogue: Dialogue<'_>,
        keys: Result<Zeroizing<String>, ContactFailure>,
    ) -> NextPrompt {
        let step = dialogue.progress.step;
        let keys = match keys {
            Ok(keys) if keys.is_empty() && !dialogue.takes_hash_alone() => {
                Err(ContactFailure::Silent)
            }
            keys => keys,
        };
        let keys = match keys {
            Ok(keys) => keys,
            Err(why) => return self.retry(dialogue, dialogue.callee.prompt(step), step, why).await,
        };
        let heard = match step {
            DialogueStep::Login => self.process_login_keys(dialogue, &keys).await,
            DialogueStep::Fraud if *keys == CONFIRM_FRAUD => {
                Ok(self.finish_with(dialogue.callee, ChallengeReport::Fraud(dialogue.phone)).await)
            }
            DialogueStep::Fraud => {
                let why = ContactFailure::WrongKeys;
                Ok(self.retry(dialogue, Prompt::ConfirmFraud, step, why).await)
            }
            DialogueStep::NewPin { old } => self.process_new_pin(dialogue, old, None, keys).await,
            DialogueStep::PinAgain { old, typed } => {
                self.process_new_pin(dialogue, old, Some(typed), keys).await
            }
        };
        match heard {
            Ok(next) => next,
            Err(error) => {
                let error = chain(&error);
                tracing::warn!(error, "cannot check the keys that were pressed in a call");
                // That is not the user's fault, and costs no try.
                NextPrompt::Ask(Prompt::Again, dialogue.progress)
            }
        }
    }

    async fn process_login_keys(
        &self,
        dialogue: Dialogue<'_>,
        keys: &str,
    ) -> Result<NextPrompt, Error> {
        let Dialogue { callee, phone, progress } = dialogue;
        let approved = |pin| ChallengeReport::Approved(Approval { device: phone, pin });
        let Some(pin) = callee.pin.as_ref().filter(|_| keys != FRAUD) else {
            return Ok(match keys {
                FRAUD if callee.fraud_blocks => dialogue.ask(DialogueStep::Fraud),
                FRAUD => self.finish_with(callee, ChallengeReport::Fraud(phone)).await,
                "" => self.finish_with(callee, approved(None)).await,
                _ => self.retry_after_wrong_keys(dialogue).await,
            });
        };
        let (typed, changes) = match keys.strip_suffix(CHANGE) {
            Some(typed) => (typed, true),
            None => (keys, callee.pin_has_expired),
        };
        // A provider may send the same keys again and again.
        if self.write_limits.admit_pin_check(phone).is_err() {
            return Ok(self.give_up(dialogue, ContactFailure::WrongKeys).await);
        }
        let typed = Zeroizing::new(typed.as_bytes().to_vec());
        if self.factors.is_pin(callee.user, pin, Some(typed)).await? {
            let old = pin.revision;
            // A fork takes no new PIN. It refuses an expired one, and counts no failure.
            return Ok(match changes && !self.decider.is_fork() {
                true if self.may_renew(callee, old).await? => {
                    dialogue.ask(DialogueStep::NewPin { old })
                }
                true => self.give_up(dialogue, ContactFailure::WrongKeys).await,
                false => self.finish_with(callee, approved(Some(old))).await,
            });
        }
        let answer = if progress.tries_left > 1 {
            ChallengeReport::WrongPin(phone)
        } else {
            ChallengeReport::LastWrongPin(phone)
        };
        Ok(match self.try_answer_challenge(&callee.open, answer).await {
            Some(Applied::Done) => self.retry_after_wrong_keys(dialogue).await,
            _ => NextPrompt::End(Prompt::Refused),
        })
    }

    /// Processes a new PIN, which replaces the one with revision `old`. `first` is its digest, if
    /// the user has typed it before.
    async fn process_new_pin(
        &self,
        dialogue: Dialogue<'_>,
        old: u64,
        first: Option<[u8; 16]>,
        keys: Zeroizing<String>,
    ) -> Result<NextPrompt, Error> {
        let Dialogue { callee, phone, .. } = dialogue;
        let unfit = self.retry(
            dialogue,
            Prompt::UnfitPin,
            DialogueStep::NewPin { old },
            ContactFailure::WrongKeys,
        );
        let Some(pin) = digits(&keys).map(Zeroizing::new) else { return Ok(unfit.await) };
        let typed = self.factors.new_pin_digest(callee.open.id, &pin)?;
        let Some(first) = first else {
            if !self.may_renew(callee, old).await? {
                return Ok(self.give_up(dialogue, ContactFailure::WrongKeys).await);
            }
            return Ok(match self.factors.try_pin(callee.user, &pin).await? {
                Ok(()) => dialogue.ask(DialogueStep::PinAgain { old, typed }),
                Err(_) => unfit.await,
            });
        };
        if first != typed {
            return Ok(unfit.await);
        }
        let (user, challenge) = (callee.user, callee.open.id);
        let pin = self.factors.hashed_pin(user, &pin, false).await?;
        let shown_by = PinLogin::Call { challenge, phone };
        let approves = ChallengeReport::Approved(Approval { device: phone, pin: None });
        let renew = RenewPin { user, old, shown_by, pin }.into();
        let renewed = self.propose_answer(&callee.open, approves, renew).await?;
        Ok(NextPrompt::End(final_prompt(approves, Some(renewed))))
    }

    /// Whether the user may still replace the PIN with revision `old`. If the PIN was changed or
    /// the user is locked, the call must not go on: it would reveal whether a PIN is right.
    async fn may_renew(&self, callee: &CalledUser, old: u64) -> Result<bool, Error> {
        self.decider.catch_up().await?;
        Ok(self.decider.look(|state| {
            let now = clock::now().max(state.time());
            state.open_challenges().get(callee.open.id).is_some()
                && state.user(callee.user).is_some_and(|user| {
                    let present = user.pin.as_ref().map(|pin| pin.revision);
                    present == Some(old) && policy::admit(user, now, false).is_ok()
                })
        }))
    }

    async fn retry_after_wrong_keys(&self, dialogue: Dialogue<'_>) -> NextPrompt {
        self.retry(dialogue, Prompt::Again, dialogue.progress.step, ContactFailure::WrongKeys).await
    }

    /// Lets the user try again, unless this was the last try.
    async fn retry(
        &self,
        dialogue: Dialogue<'_>,
        prompt: Prompt,
        step: DialogueStep,
        why: ContactFailure,
    ) -> NextPrompt {
        match dialogue.progress.tries_left.saturating_sub(1) {
            0 => self.give_up(dialogue, why).await,
            tries_left => NextPrompt::Ask(prompt, DialogueState { step, tries_left }),
        }
    }

    async fn give_up(&self, dialogue: Dialogue<'_>, why: ContactFailure) -> NextPrompt {
        let answer = match (dialogue.progress.step, why) {
            // The user has reported a fraud, and has not confirmed it.
            (DialogueStep::Fraud, _) => ChallengeReport::Declined(dialogue.phone),
            (_, ContactFailure::Silent | ContactFailure::Machine) => return NextPrompt::Leave(why),
            _ => ChallengeReport::Unreached(why),
        };
        self.try_answer_challenge(&dialogue.callee.open, answer).await;
        NextPrompt::End(Prompt::Refused)
    }

    /// Proposes the answer, and ends the call with the decision.
    async fn finish_with(&self, callee: &CalledUser, answer: ChallengeReport) -> NextPrompt {
        NextPrompt::End(final_prompt(answer, self.try_answer_challenge(&callee.open, answer).await))
    }
}

/// The last message of a call. `applied` is the result of `answer`, if it is known.
fn final_prompt(answer: ChallengeReport, applied: Option<Applied>) -> Prompt {
    let decision = match (answer, applied) {
        (_, Some(Applied::Concluded(decision))) => decision,
        // The client has given up on the request, and its next one is accepted.
        (ChallengeReport::Approved(_), Some(Applied::Done)) => return Prompt::Approved,
        // The login is over, or nobody can decide it.
        _ => return Prompt::Refused,
    };
    match (answer, decision.verdict) {
        (ChallengeReport::Fraud(_), _) => Prompt::Fraud,
        (_, Verdict::Accepted(_)) => Prompt::Approved,
        (_, Verdict::Refused(reason)) if awaits_renewal(reason) => Prompt::Approved,
        (_, Verdict::Refused(_)) => Prompt::Refused,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use watchword_keys::config::KeySource;

    #[test]
    fn only_a_node_can_say_how_a_call_stands() {
        let dir = tempfile::tempdir().expect("a directory");
        let keys = Keyring::create(dir.path(), &KeySource::File(dir.path().join("key")));
        let keys = keys.expect("creates");
        let [here, there] = [ChallengeId([1; 16]), ChallengeId([2; 16])];
        let progress = DialogueState {
            step: DialogueStep::PinAgain { old: 7, typed: [9; 16] },
            tries_left: 2,
        };
        let sealed = progress.seal(&keys, here).expect("seals");
        assert_eq!(DialogueState::open(&keys, here, &sealed), Some(progress));
        assert_eq!(DialogueState::open(&keys, there, &sealed), None);
        assert_eq!(DialogueState::open(&keys, here, "0"), None);
    }
}
