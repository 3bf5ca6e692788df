//! How many logins have ended in which way, hour by hour, and how many there were in each minute.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use watchword_api::{ReasonCode, calling_code};
use watchword_core::history::record::Record;
use watchword_core::limits::CHALLENGE_MS_MAX;
use watchword_core::login::attempt::{Acceptance, Asker, Attempt, Reason, Verdict};
use watchword_core::state::State;
use watchword_core::time::{HOUR_MS, MINUTE_MS, Timestamp};
use watchword_core::user::device::Phone;

use super::by_gap::GapCounts;
use super::recent_attempts::RecentAttempts;

/// A login that goes on after so many attempts of others counts twice. They take 6 MB.
const RECENT_MAX: usize = 131_071;

/// How a login has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LoginResult {
    /// The name of its basis, or why it was refused.
    pub verdict: Result<&'static str, Reason>,
    pub code: ReasonCode,
    /// The calling code of the phone, if one was texted or called.
    pub country: Option<u16>,
}

/// How many logins have ended in which way, by hours since 1970.
#[derive(Default)]
pub struct HourlyCounts {
    counts: BTreeMap<u64, HashMap<LoginResult, u64>>,
    /// All logins of each minute of these hours.
    minutes: BTreeMap<u64, [u32; 60]>,
    recent: RecentAttempts<LoginResult>,
    /// The accepted logins of the last days, for the security check.
    pub gaps: GapCounts,
}

impl HourlyCounts {
    /// Takes the records in their order.
    pub fn see(&mut self, state: &State, record: &Record) {
        self.gaps.see(state, record);
        match record {
            Record::Attempt { number, attempt }
                if matches!(attempt.asker, Asker::Client(_)) && !attempt.is_superseded() =>
            {
                let ending = LoginResult::of(state, attempt);
                self.count(attempt.decided(), ending, 1);
                self.recent.push(*number, attempt.decided(), Some(ending));
                self.recent.trim(attempt.time, CHALLENGE_MS_MAX, RECENT_MAX);
            }
            Record::WentOn { attempt, .. } => {
                if let Some((time, ending)) = self.recent.take_back(*attempt) {
                    self.count(time, ending, -1);
                }
            }
            Record::Attempt { .. }
            | Record::Event(_)
            | Record::Signed(_)
            | Record::Explained { .. } => {}
        }
    }

    fn count(&mut self, time: Timestamp, ending: LoginResult, change: i32) {
        let (hour, minute) = (time.0 / HOUR_MS, time.0 % HOUR_MS / MINUTE_MS);
        let count = self.counts.entry(hour).or_default().entry(ending).or_default();
        *count = count.saturating_add_signed(change.into());
        if let Some(count) = self.minutes.entry(hour).or_insert([0; 60]).get_mut(minute as usize) {
            *count = count.saturating_add_signed(change);
        }
    }

    /// When the minute with the most logins began, of those that began from `since` to `until`, and how
    /// many it had. Of several, the latest.
    pub fn busiest_minute(&self, since: Timestamp, until: Timestamp) -> Option<(Timestamp, u64)> {
        let minutes = self.minutes.range(since.0 / HOUR_MS..).flat_map(|(&hour, counts)| {
            (0_u64..).zip(counts).map(move |(minute, count)| {
                (Timestamp(hour * HOUR_MS + minute * MINUTE_MS), u64::from(*count))
            })
        });
        let busy = minutes.filter(|(began, count)| *count > 0 && (since..=until).contains(began));
        busy.max_by_key(|(_, count)| *count)
    }

    /// Each of these hours with how many logins have ended in one way.
    pub fn within(&self, hours: Range<u64>) -> impl Iterator<Item = (u64, LoginResult, u64)> {
        let hours = self.counts.range(hours.start..hours.end.max(hours.start));
        let all = hours.flat_map(|(hour, counts)| {
            counts.iter().map(|(ending, count)| (*hour, *ending, *count))
        });
        all.filter(|(.., count)| *count > 0)
    }

    /// The first hour with a login.
    pub fn first(&self) -> Option<u64> {
        self.counts.keys().next().copied()
    }
}

impl LoginResult {
    fn of(state: &State, attempt: &Attempt) -> Self {
        let phone: Option<&Phone> = match attempt.verdict {
            Verdict::Accepted(
                Acceptance::Texted(id) | Acceptance::Called(id) | Acceptance::Replied(id),
            ) => state.device(id).and_then(|device| device.phone()),
            // The record does not name the phone. Few people have several in different countries.
            Verdict::Refused(reason) if reason.is_unreached() || reason == Reason::TextLost => {
                let user = attempt.user.and_then(|user| state.user(user));
                user.and_then(|user| state.devices_of(user).find_map(|(_, device)| device.phone()))
            }
            Verdict::Accepted(_) | Verdict::Refused(_) => None,
        };
        let verdict = without_device(attempt.verdict);
        let country = phone.and_then(|phone| calling_code(&phone.number));
        Self { verdict, code: attempt.verdict.into(), country }
    }
}

/// The name of a verdict's basis, or why it is a refusal.
pub(crate) fn without_device(verdict: Verdict) -> Result<&'static str, Reason> {
    match verdict {
        Verdict::Accepted(by) => Ok(by.name()),
        Verdict::Refused(reason) => Err(reason),
    }
}
