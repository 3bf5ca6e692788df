//! Second factors that were denied lately, so that an identical one is charged only once.
//!
//! A mail client resends its saved `password,passcode` for months, and a gateway may send one wrong passcode
//! five times. A node denies such a repeat without comparing it, so it has no chance and needs no charge.

use std::sync::Arc;

use crate::id::UserId;
use crate::login::attempt::Reason;
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};

/// Inputs that are remembered for one user. A new one replaces the one that was not sent for longest.
pub const DENIED_INPUTS_MAX: usize = 16;
/// An input is forgotten if it is not sent for so long.
const MEMORY_MS: u64 = 90 * DAY_MS;
/// A repeat changes the state at most this often.
const REFRESH_MS: u64 = 3_600_000;
/// For so long, other nodes may still be comparing copies of a new input.
const RACE_MS: u64 = 30_000;

/// The start of a keyed digest of what a user has typed as the second factor.
pub type InputMark = [u8; 4];

/// A second factor that was denied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeniedInput {
    /// Identifies it.
    pub mark: InputMark,
    /// Why it was denied. A repeat gets the same answer.
    pub reason: Reason,
    /// When it was last sent, to an hour.
    pub(crate) seen: Timestamp,
}

impl State {
    /// Whether nodes mark denied inputs, and look for repeats.
    pub fn marks_inputs(&self) -> bool {
        self.rules().charges_inputs_once && !Mutant::ChargeRepeats.is_active()
    }

    /// The denied inputs of `user`, the latest first.
    pub fn denied_inputs(&self, user: UserId) -> Option<&Arc<[DeniedInput]>> {
        self.denied_inputs.get(&user)
    }

    /// Whether an input was charged so recently that another node may have compared a copy meanwhile.
    /// A later comparison is a new chance, and is charged again.
    pub(crate) fn was_just_denied(&self, user: UserId, mark: InputMark) -> bool {
        self.age_of_input(user, mark).is_some_and(|age| age < RACE_MS)
    }

    /// Remembers that an input of `user` was denied.
    pub(crate) fn note_denied_input(&mut self, user: UserId, mark: InputMark, reason: Reason) {
        let is_current = self.age_of_input(user, mark).is_some_and(|age| age < REFRESH_MS);
        if is_current || self.user(user).is_none() {
            return;
        }
        let latest = DeniedInput { mark, reason, seen: self.time };
        let others = self.remembered_inputs(user).filter(|other| other.mark != mark);
        let all = std::iter::once(latest).chain(others).take(DENIED_INPUTS_MAX).collect();
        self.denied_inputs.insert(user, all);
    }

    /// Drops the inputs of `user` that are too old. Most calls change nothing.
    pub(crate) fn forget_old_inputs(&mut self, user: UserId) {
        let oldest = self.denied_inputs(user).and_then(|all| all.last());
        if oldest.is_none_or(|oldest| self.time.ms_since(oldest.seen) < MEMORY_MS) {
            return;
        }
        let left: Arc<[DeniedInput]> = self.remembered_inputs(user).collect();
        if left.is_empty() {
            self.denied_inputs.remove(&user);
        } else {
            self.denied_inputs.insert(user, left);
        }
    }

    fn remembered_inputs(&self, user: UserId) -> impl Iterator<Item = DeniedInput> {
        let all = self.denied_inputs(user).into_iter().flat_map(|all| all.iter().copied());
        all.filter(|input| self.time.ms_since(input.seen) < MEMORY_MS)
    }

    fn age_of_input(&self, user: UserId, mark: InputMark) -> Option<u64> {
        let input = self.denied_inputs(user)?.iter().find(|input| input.mark == mark)?;
        Some(self.time.ms_since(input.seen))
    }
}
