//! Logins that a program has redeemed.
//!
//! A program that keeps its state in the browser, as AD FS does, cannot tell an old form from a new
//! one. So it redeems each accepted login before it lets the user in, and the log allows that once.

use crate::id::RequestId;
use crate::limits::{REDEEM_MS, REDEEMED_MS};
use crate::login::attempt::{Attempts, Verdict};
use crate::persistent_map::OrdMap;
use crate::time::Timestamp;

/// One redeemed login.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Redemption {
    /// Number of the attempt that was accepted.
    pub attempt: u64,
    /// The sign-in that it has completed: a digest of the client, and of the client's name for it.
    pub sign_in: RequestId,
    /// The request that has redeemed it. Its copies succeed, too.
    pub request: RequestId,
}

/// The redeemed logins. There is at most one for each attempt that the state keeps.
#[derive(Clone, Default)]
pub struct Redemptions {
    by_attempt: OrdMap<u64, Redemption>,
    sign_ins: OrdMap<RequestId, ()>,
}

impl Redemptions {
    /// Whether a login has completed this sign-in.
    pub fn has_sign_in(&self, sign_in: RequestId) -> bool {
        self.sign_ins.contains_key(&sign_in)
    }

    /// Whether the login with this number was redeemed.
    pub fn has_attempt(&self, attempt: u64) -> bool {
        self.by_attempt.contains_key(&attempt)
    }

    pub(crate) fn of_attempt(&self, attempt: u64) -> Option<&Redemption> {
        self.by_attempt.get(&attempt)
    }

    pub(crate) fn insert(&mut self, redemption: Redemption) {
        self.by_attempt.insert(redemption.attempt, redemption);
        self.sign_ins.insert(redemption.sign_in, ());
    }

    /// Forgets the redemptions whose attempts are old or gone.
    pub(crate) fn expire(&mut self, attempts: &Attempts, now: Timestamp) {
        while let Some(oldest) = self.by_attempt.get_min().map(|(_, oldest)| *oldest) {
            if attempts.get(oldest.attempt).is_some_and(|it| now.ms_since(it.time) < REDEEMED_MS) {
                break;
            }
            self.by_attempt.remove(&oldest.attempt);
            self.sign_ins.remove(&oldest.sign_in);
        }
    }

    /// After a correction of the time to `now`, counts a recent sign-in as redeemed if the wrong clock
    /// may have expired its redemption. [`Self::expire`] drops the oldest first, so these come before
    /// all that are left.
    pub(crate) fn use_up_forgotten(&mut self, attempts: &Attempts, now: Timestamp) {
        let Some(&(oldest, _)) = self.by_attempt.get_min() else { return };
        for (number, attempt) in attempts.iter_from(0).take_while(|(number, _)| *number < oldest) {
            let is_accepted = matches!(attempt.verdict, Verdict::Accepted(_));
            if is_accepted && now.ms_since(attempt.time) < REDEEM_MS {
                let request = attempt.request;
                self.insert(Redemption { attempt: number, sign_in: request, request });
            }
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = Redemption> {
        self.by_attempt.iter().map(|(_, redemption)| *redemption)
    }

    pub(crate) fn from_records(records: Vec<Redemption>) -> Self {
        let mut all = Self::default();
        for redemption in records {
            all.insert(redemption);
        }
        all
    }
}
