//! Time as an input.
//!
//! The leader stamps each entry; the state clamps the stamps so that its own time never runs
//! backwards. Nothing here reads a clock.

use serde::{Deserialize, Serialize};

/// Milliseconds in a minute.
pub const MINUTE_MS: u64 = 60 * 1000;
/// Milliseconds in an hour.
pub const HOUR_MS: u64 = 60 * MINUTE_MS;
/// Milliseconds in a day.
pub const DAY_MS: u64 = 24 * HOUR_MS;

/// Milliseconds since 1970-01-01T00:00:00Z, without leap seconds.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Timestamp(pub u64);

impl Timestamp {
    /// Whole seconds since the epoch.
    pub fn seconds(self) -> u64 {
        self.0 / 1000
    }

    /// Returns this moment plus `ms` milliseconds, saturating.
    #[must_use]
    pub fn plus_ms(self, ms: u64) -> Self {
        Self(self.0.saturating_add(ms))
    }

    /// So many milliseconds earlier, but not before 1970.
    #[must_use]
    pub fn minus_ms(self, ms: u64) -> Self {
        Self(self.0.saturating_sub(ms))
    }

    /// This moment as the end of something that was given as a duration: one millisecond after its whole
    /// second. Dates and typed times are whole seconds, so a correction of the time can tell the two apart,
    /// wherever the end is copied.
    #[must_use]
    pub fn ending_duration(self) -> Self {
        Self(self.seconds() * 1000).plus_ms(1)
    }

    /// Whether this end was [given as a duration](Self::ending_duration).
    pub fn is_duration_end(self) -> bool {
        self == self.ending_duration()
    }

    /// Returns the milliseconds since `earlier`, or zero if `earlier` is later than this moment.
    pub fn ms_since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}
