//! Notices when datagrams wait too long in the socket's buffer.
//!
//! The buffer can hold several seconds of sign-ins with a directory password. An overloaded node that
//! took them all in order would only answer requests that their clients have given up.
//!
//! The kernel's timestamps are compared only with each other, and only while the socket is never empty.
//! So a wrong system clock drops nothing, and a clock step affects one backlog at most.

use std::time::Duration;

/// Leaves time to answer before the first retransmission, which comes after a second at the earliest.
const LAG_MAX: Duration = Duration::from_millis(500);

/// A period in which the socket has not been empty.
pub(super) struct Backlog {
    /// By the monotonic clock.
    begun: Duration,
    /// The kernel's timestamp of the datagram that was read then.
    first_arrival: Duration,
}

impl Backlog {
    pub(super) fn begin(arrival: Duration, now: Duration) -> Self {
        Self { begun: now, first_arrival: arrival }
    }

    /// Whether a datagram with the timestamp `arrival` has waited too long when it is read at `now`.
    pub(super) fn is_stale(&self, arrival: Duration, now: Duration) -> bool {
        now.saturating_sub(self.begun) > arrival.saturating_sub(self.first_arrival) + LAG_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_wait_counts_not_the_length_of_the_backlog_or_the_system_clock() {
        let ms = Duration::from_millis;
        for epoch in [ms(0), ms(1_800_000_000_000)] {
            let backlog = Backlog::begin(epoch, ms(7_000));
            for (arrived, read, is_stale) in
                [(0, 500, false), (0, 501, true), (60_000, 60_400, false), (60_000, 60_600, true)]
            {
                assert_eq!(backlog.is_stale(epoch + ms(arrived), ms(7_000 + read)), is_stale);
            }
        }
    }
}
