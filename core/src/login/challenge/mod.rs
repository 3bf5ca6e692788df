//! Challenges: questions of a node, each of which can be answered once.
//!
//! Asking needs no log entry: the question travels in a sealed token that expires and that any node
//! can open. The log records that a challenge was answered, so that nobody can answer it again.

pub mod burst;
pub mod held_reply;
pub mod open_challenge;
pub(crate) mod sms_dedup;
pub mod unfinished;

use crate::format::Rules;
use crate::id::{ChallengeId, RequestId};
use crate::limits::{CHALLENGE_MS_MAX, CHALLENGES_MAX};
use crate::login::attempt::Attempt;
use crate::persistent_map::OrdMap;
use crate::time::Timestamp;

/// The challenge that an answer names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChallengeRef {
    /// The id of the challenge.
    pub id: ChallengeId,
    /// When it can no longer be answered.
    pub expires: Timestamp,
}

impl ChallengeRef {
    /// The challenge that asks for a new PIN after `attempt`, which was refused because the PIN had
    /// to be changed. Every node derives the same challenge, so it is answered only once.
    pub fn of_renewal(attempt: &Attempt) -> Self {
        let expires = attempt.time.plus_ms(CHALLENGE_MS_MAX);
        Self { id: Self::going_on_from(attempt.request), expires }
    }

    /// Returns the challenge with which a login continues after `request` was refused.
    pub fn going_on_from(request: RequestId) -> ChallengeId {
        ChallengeId(request.0)
    }
}

/// The challenges that have been answered. Some may have expired.
#[derive(Clone, Default)]
pub struct AnsweredChallenges {
    by_expiry: OrdMap<(Timestamp, ChallengeId), ()>,
}

impl AnsweredChallenges {
    /// True when `challenge` has been answered.
    pub fn contains(&self, challenge: ChallengeRef) -> bool {
        self.by_expiry.contains_key(&(challenge.expires, challenge.id))
    }

    /// Records the answer to `challenge`. Drops answers that have expired at `now`.
    pub(crate) fn record(&mut self, challenge: ChallengeRef, now: Timestamp, rules: Rules) {
        self.by_expiry.insert((challenge.expires, challenge.id), ());
        let reached = if rules.corrects_all_times { self.surely_reached(now) } else { now };
        while let Some(&oldest) = self.by_expiry.get_min().map(|(key, ())| key) {
            if oldest.0 > reached && self.by_expiry.len() <= CHALLENGES_MAX {
                break;
            }
            self.by_expiry.remove(&oldest);
        }
    }

    /// A time that has come even if the clock has jumped ahead to `now`, and is corrected later.
    ///
    /// It starts from an expiry that is a challenge's longest life ago. If that is from after the jump,
    /// so much time has really passed. If it is from before, it lies at most that long after the jump.
    fn surely_reached(&self, now: Timestamp) -> Timestamp {
        let bound = (now.minus_ms(CHALLENGE_MS_MAX), ChallengeId([0; 16]));
        let latest = self.by_expiry.get_prev(&bound);
        latest.map_or(Timestamp(0), |((expires, _), ())| expires.minus_ms(CHALLENGE_MS_MAX))
    }

    /// Returns all answered challenges, in the order in which they expire.
    pub fn iter(&self) -> impl Iterator<Item = ChallengeRef> {
        self.by_expiry.iter().map(|(&(expires, id), ())| ChallengeRef { id, expires })
    }

    pub(crate) fn from_records(records: Vec<ChallengeRef>) -> Self {
        let by_expiry = records.into_iter().map(|one| ((one.expires, one.id), ())).collect();
        Self { by_expiry }
    }
}
