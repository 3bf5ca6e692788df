//! Limits how often anybody can guess a user's passcode, however long they try.
//!
//! A [lockout](super) only slows a guesser down. The budget ends: time does not refill it, and a
//! sign-in takes back only a few mistakes that came just before it (`recent_guesses`).
//! `docs/develop/decisions/defence.md` has the reasons.

use super::recent_guesses::{GUESSES_SUSPICIOUS, RecentGuesses};
use crate::factor::{DIGITS_MAX, DIGITS_MIN};
use crate::id::UserId;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::device::{Contact, Device, Kind, Oath};
use crate::user::notice::NoticeKind;

/// What a wrong answer to security questions costs. Nobody knows its chance.
pub(crate) const ANSWER_COST: u32 = 3;
/// The chance of a guess that costs one, per 10^8: three time steps of one token with six digits.
const UNIT_CHANCE: u64 = 300;

/// What was guessed for one user since the last reset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Guesses {
    /// How much of the budget is used.
    pub spent: u32,
    /// How many guesses that were.
    pub count: u32,
    /// The cost of the guesses that came with a wrong password: see [`State::compares_blindly`].
    pub blind: u32,
    /// The time of the latest guess.
    pub last: Timestamp,
    /// The guesses around that time. `None`: it was below feature level 5.
    pub(crate) recent: Option<RecentGuesses>,
}

impl Guesses {
    /// Whether they are too many for accidents at `now`, so that somebody else may know the password.
    pub fn are_suspicious(&self, now: Timestamp) -> bool {
        self.recent_at(now).is_alarmed
    }

    fn recent_at(&self, now: Timestamp) -> RecentGuesses {
        let by_count =
            RecentGuesses { is_alarmed: self.count >= GUESSES_SUSPICIOUS, ..Default::default() };
        self.recent.unwrap_or(by_count).after(now.ms_since(self.last))
    }
}

impl Device {
    /// Whether a user shows it by something short that can be guessed.
    pub fn is_guessable(&self) -> bool {
        match &self.kind {
            Kind::Oath { .. } | Kind::ScratchCodes { .. } | Kind::Questions(_) => true,
            Kind::Phone(phone) => phone.contact == Contact::Text,
            Kind::App { .. } | Kind::Codes(_) | Kind::Passkey(_) => false,
        }
    }

    /// Whether it stops working when the budget is used up. A token goes on, with two consecutive passcodes.
    pub fn needs_guess_budget(&self) -> bool {
        self.is_guessable() && self.oath().is_none()
    }
}

impl State {
    /// What was guessed for `user`. `None`: nothing.
    pub fn guesses(&self, user: UserId) -> Option<Guesses> {
        self.guesses.get(&user).copied()
    }

    /// All users for whom something was guessed.
    pub fn guessed_users(&self) -> impl Iterator<Item = (UserId, Guesses)> {
        self.guesses.iter().map(|(&user, &guesses)| (user, guesses))
    }

    /// What is left of the budget of `user`.
    pub fn guesses_left(&self, user: UserId) -> u64 {
        let spent = self.guesses(user).map_or(0, |guesses| guesses.spent);
        self.settings.guess_budget().saturating_sub(spent.into())
    }

    /// Whether nothing that can be guessed counts for `user` any more.
    pub fn is_budget_spent(&self, user: UserId) -> bool {
        self.guesses.contains_key(&user) && self.guesses_left(user) == 0
    }

    /// Whether a node may compare the digits at the end of a password of `user` with passcodes before the
    /// password is checked. That is a guess, but anybody can make it. So it has a budget of its own, and
    /// a stranger can only make nodes ask the directory twice.
    pub fn compares_blindly(&self, user: UserId) -> bool {
        let blind = self.guesses(user).map_or(0, |guesses| guesses.blind);
        u64::from(blind) < self.settings.guess_budget() / 2
    }

    /// Charges such a guess to `user`.
    pub(crate) fn charge_blind_guess(&mut self, user: UserId, cost: u32) {
        if self.user(user).is_some() {
            let before = self.guesses(user).unwrap_or_default();
            self.guesses
                .insert(user, Guesses { blind: before.blind.saturating_add(cost), ..before });
        }
    }

    /// What one wrong passcode of `user` costs. It is compared with all of the user's tokens.
    pub fn passcode_cost(&self, user: &User) -> u32 {
        let devices = self.devices_of(user).map(|(_, device)| device);
        let all = devices.flat_map(|device| device.token.iter().chain([device]));
        let chance: u64 = all.map(|device| self.chance_at(device)).sum();
        let rounding = if self.rules().heals_drift { UNIT_CHANCE / 2 } else { 0 };
        u32::try_from((chance + rounding) / UNIT_CHANCE).unwrap_or(u32::MAX).max(1)
    }

    /// The chance that one guess is right at `device`, per 10^8.
    fn chance_at(&self, device: &Device) -> u64 {
        let (valid, digits) = match &device.kind {
            Kind::Oath { oath: Oath::Totp(token), .. } => {
                (self.drift_rule().valid_count(token, self.time), token.digits)
            }
            Kind::Oath { oath: Oath::Hotp(token), .. } => {
                (self.settings.hotp_look_ahead(), token.digits)
            }
            // Only their digests are known, so this takes the shortest.
            Kind::ScratchCodes { codes, .. } => (codes.len() as u64, DIGITS_MIN),
            Kind::Phone(phone) if phone.contact == Contact::Text => (1, DIGITS_MIN),
            Kind::Phone(_)
            | Kind::App { .. }
            | Kind::Codes(_)
            | Kind::Questions(_)
            | Kind::Passkey(_) => return 0,
        };
        valid * 10_u64.pow(DIGITS_MAX.saturating_sub(digits).into())
    }

    /// Charges a guess to `user` in the entry `index`. The user hears of it early, halfway and at the end.
    pub(crate) fn charge_guess(&mut self, index: u64, user: UserId, cost: u32) {
        let Some(account) = self.account(user) else { return };
        let now = self.time;
        let before = self.guesses(user).unwrap_or_default();
        let after = Guesses {
            spent: before.spent.saturating_add(cost),
            count: before.count.saturating_add(1),
            last: now,
            recent: self.rules().forgives_mistakes.then(|| before.recent_at(now).with_guess(cost)),
            ..before
        };
        self.guesses.insert(user, after);
        let budget = self.settings.guess_budget();
        let passes = |mark| (u64::from(before.spent) + 1..=u64::from(after.spent)).contains(&mark);
        let is_warned = if self.rules().forgives_mistakes {
            after.are_suspicious(now) && (!before.are_suspicious(now) || passes(budget / 2))
        } else {
            after.count == GUESSES_SUSPICIOUS || passes(budget / 2)
        };
        let news = if passes(budget) {
            NoticeKind::GuessBudgetSpent
        } else if is_warned {
            NoticeKind::Guessing
        } else {
            return;
        };
        let notice = account.notice(self.time, news);
        if self.can_deliver(&notice) && !self.is_fork() {
            self.add_notice(index, notice);
        }
    }

    /// Takes the guesses of the last minutes for mistakes of `user`, who has now shown a method. They are
    /// refunded only above half of the budget, which is enough to keep an honest user away from its end.
    pub(crate) fn correct_guesses(&mut self, user: UserId) {
        let Some(guesses) = self.guesses(user) else { return };
        let Some(mut recent) = guesses.recent else { return };
        let RecentGuesses { uncorrected, is_alarmed, .. } = guesses.recent_at(self.time);
        if uncorrected == 0 || is_alarmed || self.is_budget_spent(user) {
            return;
        }
        let budget = self.settings.guess_budget();
        let excess = guesses.spent.saturating_sub(u32::try_from(budget / 2).unwrap_or(u32::MAX));
        let spent = guesses.spent - recent.correct(excess, budget);
        self.guesses.insert(user, Guesses { spent, recent: Some(recent), ..guesses });
    }
}
