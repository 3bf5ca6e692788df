//! How many logins had a second factor, and how many came through each gap, day by day.
//!
//! A record does not name its rule. The node finds it in the state that it has when it reads the record.

use std::collections::BTreeMap;

use watchword_api::SECURITY_CHECK_DAYS;
use watchword_core::history::record::Record;
use watchword_core::limits::DECISION_MS;
use watchword_core::login::access::gap::Cover;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

use super::recent_attempts::RecentAttempts;

/// A login that its client repeats after so many others counts twice.
const RECENT_MAX: usize = 16_383;

/// The accepted logins of the last days, by what covers them.
#[derive(Default)]
pub struct GapCounts {
    /// By days since 1970.
    days: BTreeMap<u64, BTreeMap<Cover, u64>>,
    recent: RecentAttempts<Cover>,
}

impl GapCounts {
    /// Takes the records in their order.
    pub fn see(&mut self, state: &State, record: &Record) {
        let first_day = (state.time().0 / DAY_MS).saturating_sub(SECURITY_CHECK_DAYS);
        match record {
            Record::Attempt { number, attempt } if attempt.decided().0 / DAY_MS >= first_day => {
                let (Some(cover), time) = (state.cover(attempt), attempt.decided()) else { return };
                self.count(time, cover.clone(), 1);
                self.recent.push(*number, time, Some(cover));
                self.recent.trim(time, DECISION_MS, RECENT_MAX);
                while self.days.first_key_value().is_some_and(|(day, _)| *day < first_day) {
                    self.days.pop_first();
                }
            }
            Record::WentOn { attempt, .. } => {
                if let Some((time, cover)) = self.recent.take_back(*attempt) {
                    self.count(time, cover, -1);
                }
            }
            Record::Attempt { .. }
            | Record::Event(_)
            | Record::Signed(_)
            | Record::Explained { .. } => {}
        }
    }

    /// The sums from the day of `since` on.
    pub fn since(&self, since: Timestamp) -> BTreeMap<Cover, u64> {
        let mut sums = BTreeMap::<Cover, u64>::new();
        for (cover, count) in self.days.range(since.0 / DAY_MS..).flat_map(|(_, counts)| counts) {
            *sums.entry(cover.clone()).or_default() += count;
        }
        sums
    }

    fn count(&mut self, time: Timestamp, cover: Cover, change: i64) {
        let count = self.days.entry(time.0 / DAY_MS).or_default().entry(cover).or_default();
        *count = count.saturating_add_signed(change);
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::client::PORTAL;
    use watchword_core::login::access::gap::Gap;
    use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};

    use super::*;
    use crate::history::statistics::tests::login;

    #[test]
    fn a_repeated_login_counts_once_and_a_test_or_a_refusal_not_at_all() {
        let (portal, invited) = (Asker::Client(PORTAL), Verdict::Accepted(Acceptance::Invited));
        let records = [
            login(0, 5, portal, Verdict::Accepted(Acceptance::Session)),
            login(1, 30, portal, invited),
            Record::WentOn { attempt: 1, user: None },
            login(2, 30, portal, invited),
            login(3, 30, Asker::AdminTest, invited),
            login(4, 30, portal, Verdict::Refused(Reason::PinWrong)),
        ];
        let (state, mut counts) = (State::default(), GapCounts::default());
        records.iter().for_each(|record| counts.see(&state, record));
        let by_invitation = (Cover::Gap(Gap::Invitations), 1);
        assert_eq!(counts.since(Timestamp(DAY_MS)), BTreeMap::from([by_invitation.clone()]));
        let all = BTreeMap::from([(Cover::SecondFactor, 1), by_invitation]);
        assert_eq!(counts.since(Timestamp(0)), all);
    }
}
