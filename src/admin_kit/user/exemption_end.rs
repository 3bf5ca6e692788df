//! When a way in without MFA ends: on a date, at a time, or after a duration.
//!
//! The state keeps only the moment. It is shown as a date if it lies between two days in the organisation's
//! time zone, and otherwise with its time. So what was shown or exported can be sent back, and moves nothing.

use watchword_api::{NO_END_DATE, PolicyExemptions};
use watchword_base::clock::{self, rfc3339};
use watchword_base::date::{Date, DateError, End};
use watchword_core::client::FOR_EVER;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::calendar;

use super::end_date::{day_start, last_day};
use crate::{AdminError, Result};

/// What a date means.
#[derive(Clone, Copy)]
pub enum DateMeaning {
    /// The last day that counts, as for an exemption.
    LastDay,
    /// The first day that no longer counts, as for a grace period.
    Deadline,
}

impl DateMeaning {
    /// The moment that `text` stands for. The text of the `old` end leaves that as it is.
    pub fn parse(
        self,
        state: &State,
        text: &str,
        old: Option<Timestamp>,
    ) -> Result<Timestamp, DateError> {
        if let Some(old) = old.filter(|old| self.text(state, *old) == text.trim()) {
            return Ok(old);
        }
        let end = match End::parse(text)? {
            End::Day(date) => self.end_of(state, date),
            End::Time(time) => time,
            End::After(ms) => clock::now().max(state.time()).plus_ms(ms).ending_duration(),
        };
        Ok(end.min(FOR_EVER))
    }

    /// The inverse of [`Self::parse`].
    pub fn text(self, state: &State, end: Timestamp) -> String {
        let day = match self {
            Self::LastDay => last_day(state, end),
            Self::Deadline => calendar::date(end, &state.settings().user_time_zone()),
        };
        let is_whole_day = Date::parse(&day).is_ok_and(|date| self.end_of(state, date) == end);
        if is_whole_day || day == PolicyExemptions::NO_DEADLINE { day } else { rfc3339(end) }
    }

    fn end_of(self, state: &State, date: Date) -> Timestamp {
        match self {
            Self::LastDay => day_start(state, date, 1),
            Self::Deadline => day_start(state, date, 0),
        }
    }
}

/// The end of an exemption, from the request's `field`. `None` for `never`.
pub fn parse_end(
    state: &State,
    field: &str,
    text: &str,
    old: Option<Timestamp>,
) -> Result<Option<Timestamp>> {
    if text.trim().eq_ignore_ascii_case(NO_END_DATE) {
        return Ok(None);
    }
    let end = DateMeaning::LastDay.parse(state, text, old);
    end.map(Some)
        .map_err(|error| AdminError::field(field, format!("{error}, or \"{NO_END_DATE}\"")))
}

/// The inverse of [`parse_end`].
pub fn end_text(state: &State, end: Timestamp) -> String {
    DateMeaning::LastDay.text(state, end)
}
