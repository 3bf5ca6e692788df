//! Where and when each user signs in. The entry that accepts a login notes it, so it costs no entry of its own.

use core::net::IpAddr;
use std::sync::Arc;

use crate::access::owner::is_owner;
use crate::id::UserId;
use crate::login::attempt::{Asker, Verdict};
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::user::User;

/// Familiar origins of one user.
pub const FAMILIAR_ORIGINS_MAX: usize = 8;

/// What the state keeps of a user's sign-ins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Habits {
    /// The familiar origins, the latest first. Each is the `origin_mark` of an address.
    pub origins: Arc<[u32]>,
    /// When the user last signed in, used a grant or was unlocked, to a day.
    pub active: Timestamp,
}

/// Stands for the network of `place`: a /24 or a /64, because addresses change within these. Any other
/// place, such as a MAC address, stands for itself.
fn origin_mark(place: &str) -> u32 {
    // FNV-1a. Somebody who could aim at a collision knows the address already.
    let hash = |bytes: &[u8]| {
        let step = |hash: u32, byte: &u8| (hash ^ u32::from(*byte)).wrapping_mul(0x0100_0193);
        bytes.iter().fold(0x811c_9dc5, step)
    };
    match place.parse::<IpAddr>().map(|address| address.to_canonical()) {
        Ok(IpAddr::V4(address)) => hash(&(address.to_bits() >> 8).to_be_bytes()),
        Ok(IpAddr::V6(address)) => hash(&(address.to_bits() >> 64).to_be_bytes()),
        Err(_) => hash(place.as_bytes()),
    }
}

impl State {
    /// What is known of the sign-ins of `user`.
    pub fn habits(&self, user: UserId) -> Option<&Habits> {
        self.habits.get(&user)
    }

    /// Whether `user` has signed in from the network of `place` before.
    pub fn is_familiar(&self, user: UserId, place: Option<&str>) -> bool {
        let both = self.habits(user).zip(place);
        both.is_some_and(|(habits, place)| habits.origins.contains(&origin_mark(place)))
    }

    /// Since when `user` has not signed in, as far as the state knows.
    pub fn idle_since(&self, (id, user): (UserId, &User)) -> Timestamp {
        let active = self.habits(id).map(|habits| habits.active).unwrap_or_default();
        active.max(user.created).max(self.habits_since)
    }

    /// Whether `user` is disabled at `now` for not signing in. Nobody could enable the last owner again.
    pub fn is_inactive(&self, user: (UserId, &User), now: Timestamp) -> bool {
        self.settings.inactive_days() > 0
            && self.is_idle(self.idle_since(user), now)
            && !is_owner(self.grants(user.0))
    }

    /// Whether the inactivity period that began `since` then is over at `now`.
    pub(crate) fn is_idle(&self, since: Timestamp, now: Timestamp) -> bool {
        // The latest sign-in may be a day later than the one that was noted.
        now.ms_since(since) >= (self.settings.inactive_days() + 1) * DAY_MS
    }

    /// Whether the log should learn that `user` uses a grant at `now`. That is once a day at most.
    pub fn is_activity_due(&self, user: UserId, now: Timestamp) -> bool {
        self.rules().keeps_evidence
            && self.habits(user).is_none_or(|habits| now.ms_since(habits.active) >= DAY_MS)
    }

    /// Counts the latest refresh of each token as activity. Below feature level 5, only sign-ins count.
    pub(crate) fn note_earlier_refreshes(&mut self) {
        for session in self.accesses.at_clients.clone().iter() {
            self.note_activity(session.user, None, self.last_refresh(session));
        }
    }

    /// Notes that `user` is active at `now`, and perhaps at `place`. Most calls change nothing.
    pub(crate) fn note_activity(&mut self, user: UserId, place: Option<&str>, now: Timestamp) {
        if !self.rules().has_smart_lockout {
            return;
        }
        let mark = place.map(origin_mark);
        let known = self.habits(user);
        let is_current = known.is_some_and(|habits| {
            now.ms_since(habits.active) < DAY_MS
                && mark.is_none_or(|mark| habits.origins.contains(&mark))
        });
        if is_current || self.user(user).is_none() {
            return;
        }
        let earlier = known.into_iter().flat_map(|habits| habits.origins.iter().copied());
        let origins = mark.into_iter().chain(earlier.filter(|other| Some(*other) != mark));
        let origins = origins.take(FAMILIAR_ORIGINS_MAX).collect();
        self.habits.insert(user, Habits { origins, active: now });
    }

    /// Makes the network of `place` unfamiliar for `user`.
    pub(crate) fn forget_origin(&mut self, user: UserId, place: &str) {
        let mark = origin_mark(place);
        if let Some(habits) = self.habits.get_mut(&user) {
            habits.origins = habits.origins.iter().copied().filter(|it| *it != mark).collect();
        }
    }

    /// Starts to keep habits. The latest sign-ins make their origins familiar from the first day.
    pub(crate) fn begin_habits(&mut self) {
        self.habits_since = self.time;
        let attempts = self.attempts.clone();
        for (_, attempt) in attempts.iter_from(0) {
            if let (Some(user), Asker::Client(_), Verdict::Accepted(_)) =
                (attempt.user, attempt.asker, attempt.verdict)
            {
                // A gateway's own address may be among them, but no signed request names that.
                self.note_activity(user, Some(&attempt.remote), attempt.time);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_in_one_network_are_one_origin() {
        let is_same = |one, other| origin_mark(one) == origin_mark(other);
        assert!(is_same("192.0.2.7", "::ffff:192.0.2.200"));
        assert!(is_same("2001:db8:0:1::7", "2001:db8:0:1:a:b:c:d"));
        assert!(!is_same("192.0.2.7", "192.0.3.7"));
        assert!(!is_same("2001:db8:0:1::7", "2001:db8:0:2::7"));
        assert!(!is_same("00-10-A4-23-19-C0", "00-10-A4-23-19-C1"));
    }
}
