//! How busy a gateway usually is in each hour of the week.
//!
//! A level is a low estimate, so that silence is never overrated. Hours are in UTC; readers allow for daylight
//! saving time by also looking at the neighbouring hours.

use std::sync::Arc;

use crate::time::{DAY_MS, HOUR_MS, Timestamp};

const WEEK_HOURS: usize = 7 * 24;

/// A level of activity for each hour of the week. It takes no memory while all are zero.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GatewayHabits {
    pub(crate) levels: Arc<[u8]>,
}

impl GatewayHabits {
    /// Whether no hour is usually busy.
    pub fn is_empty(&self) -> bool {
        self.levels.is_empty()
    }

    /// The usual level in the hour of the week that contains `time`.
    pub fn at(&self, time: Timestamp) -> u8 {
        self.levels.get(hour_of_week(time)).copied().unwrap_or(0)
    }

    /// The level at this time of day on the quietest day of the week.
    pub fn on_quietest_day(&self, time: Timestamp) -> u8 {
        (0..7).map(|days| self.at(time.plus_ms(days * DAY_MS))).min().unwrap_or(0)
    }

    /// What [`Self::at`] becomes after an hour with the level `seen`. It falls faster than it rises.
    pub fn next_level(&self, time: Timestamp, seen: u8) -> u8 {
        match self.at(time) {
            0 => seen / 2,
            usual if seen < usual => usual.midpoint(seen),
            usual => usual + (seen - usual) / 3,
        }
    }

    /// Makes `level` the usual one in the hour of the week that contains `time`.
    pub fn set(&mut self, time: Timestamp, level: u8) {
        let mut levels = self.levels.to_vec();
        levels.resize(WEEK_HOURS, 0);
        if let Some(usual) = levels.get_mut(hour_of_week(time)) {
            *usual = level;
        }
        self.levels = if levels.iter().all(|&it| it == 0) { Arc::default() } else { levels.into() };
    }
}

fn hour_of_week(time: Timestamp) -> usize {
    usize::try_from(time.0 % (7 * DAY_MS) / HOUR_MS).unwrap_or(0)
}
