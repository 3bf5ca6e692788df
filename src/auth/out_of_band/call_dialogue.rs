//! The dialogue in a call: what the user hears, and what each key does. It is the same whether this
//! node makes the call or a provider does.
//!
//! `#` approves the login; a user who has a PIN types it first. `0#` reports a fraud. A user who
//! types a star after the PIN, or whose PIN has expired, must choose a new PIN first.

use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};
use watchword_core::command::{Report, ShownBy, Unreached};
use watchword_core::factor::digits;
use watchword_core::format::codec;
use watchword_core::id::{ChallengeId, DeviceId};
use watchword_core::login::attempt::Reason;
use watchword_core::login::open_challenge::Approval;
use watchword_core::login::policy;
use watchword_core::recording::Prompt;
use watchword_core::{Applied, Command};
use zeroize::Zeroizing;

use crate::out_of_band::call::Callee;
use crate::{Error, Logins, Verdict};
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_keys::{KeyError, Keyring, Owner};

/// How often a user may press something wrong, or nothing, in one call.
const TRIES: u8 = 3;
/// The key that reports that somebody else is trying to log in.
pub(crate) const FRAUD: &str = "0";
/// The key that confirms the report.
const REALLY: &str = "1";
/// The key after a PIN that the user wants to change.
const CHANGE: char = '*';
/// How many bytes a [`Turn`] may take when it is decoded.
const TURN_BYTES_MAX: usize = 256;

/// The state of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Turn {
    pub(crate) asked: Asked,
    tries_left: u8,
}

/// What the user was asked for last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Asked {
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
pub(crate) enum Next {
    /// The user hears this, and can answer.
    Ask(Prompt, Turn),
    /// The user hears this, and the call ends.
    End(Prompt),
    /// The call ends, because probably nobody was there, for this reason. The user is asked in
    /// another way.
    Leave(Unreached),
}

impl Turn {
    /// The call has just begun.
    pub(crate) const FIRST: Self = Self { asked: Asked::Login, tries_left: TRIES };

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
    pub(crate) fn for_the_last_time(self) -> Self {
        Self { tries_left: 1, ..self }
    }
}

/// A call in which the user was asked for something.
#[derive(Clone, Copy)]
pub(crate) struct Talk<'a> {
    pub(crate) callee: &'a Callee,
    pub(crate) phone: DeviceId,
    pub(crate) turn: Turn,
}

impl Talk<'_> {
    /// Whether `#` alone is an answer.
    pub(crate) fn takes_hash_alone(self) -> bool {
        self.turn.asked == Asked::Login && self.callee.pin.is_none()
    }

    /// Asks for something else.
    fn ask(self, asked: Asked) -> Next {
        Next::Ask(self.callee.prompt(asked), Turn { asked, ..self.turn })
    }
}

impl Callee {
    /// The message that asks the user for this.
    pub(crate) fn prompt(&self, asked: Asked) -> Prompt {
        match asked {
            Asked::Login if self.pin.is_some() => Prompt::GreetingPin,
            Asked::Login => Prompt::Greeting,
            Asked::Fraud => Prompt::ConfirmFraud,
            Asked::NewPin { .. } => Prompt::NewPin,
            Asked::PinAgain { .. } => Prompt::NewPinAgain,
        }
    }
}

impl Logins {
    /// Processes the keys that the user has pressed before `#`, or the reason why there are none.
    pub(crate) async fn hear(
        &self,
        talk: Talk<'_>,
        keys: Result<Zeroizing<String>, Unreached>,
    ) -> Next {
        let asked = talk.turn.asked;
        let keys = match keys {
            Ok(keys) if keys.is_empty() && !talk.takes_hash_alone() => Err(Unreached::Silent),
            keys => keys,
        };
        let keys = match keys {
            Ok(keys) => keys,
            Err(why) => return self.again(talk, talk.callee.prompt(asked), asked, why).await,
        };
        let heard = match asked {
            Asked::Login => self.hear_login(talk, &keys).await,
            Asked::Fraud if *keys == REALLY => {
                Ok(self.settle(talk.callee, Report::Fraud(talk.phone)).await)
            }
            Asked::Fraud => {
                let why = Unreached::WrongKeys;
                Ok(self.again(talk, Prompt::ConfirmFraud, asked, why).await)
            }
            Asked::NewPin { old } => self.hear_new_pin(talk, old, None, keys).await,
            Asked::PinAgain { old, typed } => self.hear_new_pin(talk, old, Some(typed), keys).await,
        };
        match heard {
            Ok(next) => next,
            Err(error) => {
                let error = chain(&error);
                tracing::warn!(error, "what was pressed in a call could not be judged");
                // That is not the user's fault, and costs no try.
                Next::Ask(Prompt::Again, talk.turn)
            }
        }
    }

    async fn hear_login(&self, talk: Talk<'_>, keys: &str) -> Result<Next, Error> {
        let Talk { callee, phone, turn } = talk;
        let approved = |pin| Report::Approved(Approval { device: phone, pin });
        let Some(pin) = callee.pin.as_ref().filter(|_| keys != FRAUD) else {
            return Ok(match keys {
                FRAUD if callee.fraud_blocks => talk.ask(Asked::Fraud),
                FRAUD => self.settle(callee, Report::Fraud(phone)).await,
                "" => self.settle(callee, approved(None)).await,
                _ => self.wrong(talk).await,
            });
        };
        let (typed, changes) = match keys.strip_suffix(CHANGE) {
            Some(typed) => (typed, true),
            None => (keys, callee.pin_has_expired),
        };
        // A provider may send the same keys again and again.
        if self.bounds.compare_pin(phone).is_err() {
            return Ok(self.give_up(talk, Unreached::WrongKeys).await);
        }
        let typed = Zeroizing::new(typed.as_bytes().to_vec());
        if self.is_pin(callee.user, pin, Some(typed)).await? {
            let old = pin.revision;
            return Ok(match changes {
                true if self.may_renew(callee, old).await? => talk.ask(Asked::NewPin { old }),
                true => self.give_up(talk, Unreached::WrongKeys).await,
                false => self.settle(callee, approved(Some(old))).await,
            });
        }
        let answer =
            if turn.tries_left > 1 { Report::WrongPin(phone) } else { Report::LastWrongPin(phone) };
        Ok(match self.answer(&callee.open, answer).await {
            Some(Applied::Done) => self.wrong(talk).await,
            _ => Next::End(Prompt::Refused),
        })
    }

    /// Processes a new PIN, which replaces the one with revision `old`. `first` is its digest, if
    /// the user has typed it before.
    async fn hear_new_pin(
        &self,
        talk: Talk<'_>,
        old: u64,
        first: Option<[u8; 16]>,
        keys: Zeroizing<String>,
    ) -> Result<Next, Error> {
        let Talk { callee, phone, .. } = talk;
        let unfit = self.again(talk, Prompt::UnfitPin, Asked::NewPin { old }, Unreached::WrongKeys);
        let Some(pin) = digits(&keys).map(Zeroizing::new) else { return Ok(unfit.await) };
        let typed = self.new_pin_digest(callee.open.id, &pin)?;
        let Some(first) = first else {
            if !self.may_renew(callee, old).await? {
                return Ok(self.give_up(talk, Unreached::WrongKeys).await);
            }
            return Ok(match self.try_pin(callee.user, &pin).await? {
                Ok(()) => talk.ask(Asked::PinAgain { old, typed }),
                Err(_) => unfit.await,
            });
        };
        if first != typed {
            return Ok(unfit.await);
        }
        let (user, challenge) = (callee.user, callee.open.id);
        let pin = self.hashed_pin(user, &pin, false).await?;
        let shown_by = ShownBy::Call { challenge, phone };
        let approves = Report::Approved(Approval { device: phone, pin: None });
        let renew = Command::RenewPin { user, old, shown_by, pin };
        let renewed = self.answer_by(&callee.open, approves, renew).await?;
        Ok(Next::End(last_word(approves, Some(renewed))))
    }

    /// Whether the user may still replace the PIN with revision `old`. If the PIN was changed or
    /// the user is locked, the call must not go on: it would reveal whether a PIN is right.
    async fn may_renew(&self, callee: &Callee, old: u64) -> Result<bool, Error> {
        self.cluster.catch_up().await?;
        Ok(self.cluster.look(|state| {
            let now = clock::now().max(state.time());
            state.open_challenges().get(callee.open.id).is_some()
                && state.user(callee.user).is_some_and(|user| {
                    let present = user.pin.as_ref().map(|pin| pin.revision);
                    present == Some(old) && policy::admit(user, now, false).is_ok()
                })
        }))
    }

    async fn wrong(&self, talk: Talk<'_>) -> Next {
        self.again(talk, Prompt::Again, talk.turn.asked, Unreached::WrongKeys).await
    }

    /// Lets the user try again, unless this was the last try.
    async fn again(&self, talk: Talk<'_>, prompt: Prompt, asked: Asked, why: Unreached) -> Next {
        match talk.turn.tries_left.saturating_sub(1) {
            0 => self.give_up(talk, why).await,
            tries_left => Next::Ask(prompt, Turn { asked, tries_left }),
        }
    }

    async fn give_up(&self, talk: Talk<'_>, why: Unreached) -> Next {
        let answer = match (talk.turn.asked, why) {
            // The user has reported a fraud, and has not confirmed it.
            (Asked::Fraud, _) => Report::Declined(talk.phone),
            (_, Unreached::Silent | Unreached::Machine) => return Next::Leave(why),
            _ => Report::Unreached(why),
        };
        self.answer(&talk.callee.open, answer).await;
        Next::End(Prompt::Refused)
    }

    /// Proposes the answer, and ends the call with the decision.
    async fn settle(&self, callee: &Callee, answer: Report) -> Next {
        Next::End(last_word(answer, self.answer(&callee.open, answer).await))
    }
}

/// The last message of a call. `applied` is the result of `answer`, if it is known.
fn last_word(answer: Report, applied: Option<Applied>) -> Prompt {
    let decision = match (answer, applied) {
        (_, Some(Applied::Concluded(decision))) => decision,
        // The client has given up on the request, and its next one is accepted.
        (Report::Approved(_), Some(Applied::Done)) => return Prompt::Approved,
        // The login is over, or nobody can decide it.
        _ => return Prompt::Refused,
    };
    match (answer, decision.verdict) {
        (Report::Fraud(_), _) => Prompt::Fraud,
        // The PIN has expired during the call: the login asks for another.
        (_, Verdict::Accepted(_) | Verdict::Refused(Reason::PinExpired)) => Prompt::Approved,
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
        let turn = Turn { asked: Asked::PinAgain { old: 7, typed: [9; 16] }, tries_left: 2 };
        let sealed = turn.seal(&keys, here).expect("seals");
        assert_eq!(Turn::open(&keys, here, &sealed), Some(turn));
        assert_eq!(Turn::open(&keys, there, &sealed), None);
        assert_eq!(Turn::open(&keys, here, "0"), None);
    }
}
