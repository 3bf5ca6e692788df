//! Limits what outsiders can write into the log, and how often.
//!
//! If a command would change nothing, the node sees this in its own copy of the state, and proposes
//! no entry. Commands that change something are limited for each device or code, so that nobody can
//! use up the limit of others.

use std::time::Duration;

use tokio::sync::MutexGuard;
use watchword_base::clock;
use watchword_base::rate_limit::{RateLimiter, per_second};
use watchword_core::command::{ChallengeReport, ContactFailure};
use watchword_core::id::{ClientId, DeviceId, UserId};
use watchword_core::login::challenge::open_challenge::OpenChallenge;
use watchword_core::state::State;
use watchword_core::{Applied, Refusal};

use crate::limit::user_lock::UserLocks;
use crate::{AppError, Error, Limits};

/// How many first letters of a wrong activation code choose its limit.
const PREFIX_LETTERS: usize = 4;

/// How often outsiders may do something.
pub(crate) struct WriteLimits {
    /// How often an app may change its push address. Browsers do it every few weeks.
    push_changes: RateLimiter<DeviceId>,
    /// How often PINs are compared for one phone or app. If the settings lock users after wrong
    /// PINs, that stops guesses long before this limit.
    pins: RateLimiter<DeviceId>,
    /// How often activation codes may be wrong, by their first letters.
    codes: RateLimiter<String>,
    /// How often programs may ask.
    programs: RateLimiter<ClientId>,
    /// How often people may try a new phone or token.
    trials: RateLimiter<UserId>,
    /// Answers to one challenge are handled one after the other, so that each sees what the one
    /// before has changed.
    answers: UserLocks,
}

impl Default for WriteLimits {
    fn default() -> Self {
        Self {
            push_changes: RateLimiter::new(10, Duration::from_secs(60)),
            pins: RateLimiter::new(30, Duration::from_secs(2)),
            codes: RateLimiter::new(16, Duration::from_millis(60)),
            programs: RateLimiter::new(1, Duration::from_secs(1)),
            trials: RateLimiter::new(10, Duration::from_secs(3_600)),
            answers: UserLocks::default(),
        }
    }
}

impl WriteLimits {
    /// Counts a change of an app's push address, or a test of it.
    pub(crate) fn admit_push_change(&self, device: DeviceId) -> Result<(), AppError> {
        let may = self.push_changes.admits(device, clock::monotonic());
        if may { Ok(()) } else { Err(AppError::RateLimited) }
    }

    /// Counts the comparison of a PIN that was shown on a device.
    pub(crate) fn admit_pin_check(&self, device: DeviceId) -> Result<(), AppError> {
        let may = self.pins.admits(device, clock::monotonic());
        if may { Ok(()) } else { Err(AppError::RateLimited) }
    }

    /// Counts a wrong activation code. Returns whether too many similar codes were wrong, so that
    /// the app must wait. Others only learn that their code is wrong.
    pub(crate) fn is_code_rate_limited(&self, code: &str) -> bool {
        let letters = code.chars().filter(char::is_ascii_alphanumeric).take(PREFIX_LETTERS);
        let prefix = letters.map(|letter| letter.to_ascii_uppercase()).collect();
        !self.codes.admits(prefix, clock::monotonic())
    }

    /// Counts a login of a program that may ask for `rate` of them in a second.
    pub(crate) fn admit_api_login(&self, client: ClientId, rate: u32) -> Result<(), Error> {
        let may = self.programs.admits_at(client, clock::monotonic(), per_second(rate));
        if may { Ok(()) } else { Err(Error::RateLimited) }
    }

    /// Waits until this node handles no other answer to the challenge.
    pub(crate) async fn lock_challenge(&self, open: &OpenChallenge) -> Option<MutexGuard<'_, ()>> {
        self.answers.of(&open.id).await
    }
}

impl Limits {
    /// Whether this node would refuse the next login of a program for its rate.
    pub fn is_above_rate(&self, client: ClientId) -> bool {
        let rate = self.decider.look(|state| state.client(client)?.pace.rate_per_second);
        let programs = &self.write_limits.programs;
        rate.is_some_and(|rate| {
            programs.is_exhausted(&client, clock::monotonic(), per_second(rate))
        })
    }

    /// Counts the trial of a phone or a token whose number `user` has typed, and returns whether
    /// this node allows it. A trial that fails locks nobody, but texts cost money and passcodes can
    /// be guessed.
    pub fn admits_trial(&self, user: UserId) -> bool {
        self.write_limits.trials.admits(user, clock::monotonic())
    }
}

/// The result of an answer that would change nothing. `None` if it would change something.
pub(crate) fn without_effect(
    state: &State,
    open: &OpenChallenge,
    answer: ChallengeReport,
) -> Option<Applied> {
    let Some(present) = state.open_challenges().get(open.id) else {
        return Some(Applied::Refused(Refusal::ChallengeUnknown));
    };
    let changes_nothing = match answer {
        // The login is approved already, and waits for its next request. A second approval makes no
        // difference, unless the first device is gone.
        ChallengeReport::Approved(new) => present
            .approved
            .is_some_and(|held| held.pin == new.pin && state.app(held.device).is_some()),
        ChallengeReport::Unreached(ContactFailure::TextLost) => {
            present.asked.texted().is_none() || !present.missed.is_empty()
        }
        _ => false,
    };
    changes_nothing.then_some(Applied::Done)
}
