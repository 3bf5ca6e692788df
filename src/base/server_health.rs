//! Whether to ask a server of a directory, or a provider, or to leave it alone after a failure.
//!
//! ```text
//!            answers                       fails
//!   well ◄──────────── asked once ◄──── resting (1 s, 2 s, … 30 s) ◄──── well
//!                           └── fails: rests twice as long ──►┘
//! ```

use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::clock;
use crate::error_chain::chain;

/// How long a server is left alone after its first failure, and after many.
const REST_MIN: Duration = Duration::from_secs(1);
const REST_MAX: Duration = Duration::from_secs(30);

/// The recent answers and failures of a server.
pub struct Health {
    recent: Mutex<RecentFailures>,
    backoff_min: Duration,
    backoff_max: Duration,
}

impl Default for Health {
    fn default() -> Self {
        Self::resting(REST_MIN, REST_MAX)
    }
}

#[derive(Default)]
struct RecentFailures {
    failures: u32,
    /// The time until which it rests, by the monotonic clock.
    backoff_until: Duration,
    /// Why it has failed first.
    reason: Option<String>,
}

impl Health {
    /// Leaves a server alone for `backoff_min` after its first failure, and for `backoff_max` after many.
    pub fn resting(backoff_min: Duration, backoff_max: Duration) -> Self {
        Self { recent: Mutex::default(), backoff_min, backoff_max }
    }

    /// Whether it may be asked now. After a failure, one login at a time may ask it, for `timeout`
    /// at most.
    pub fn is_due(&self, timeout: Duration) -> bool {
        let now = clock::monotonic();
        let mut recent = self.recent();
        if recent.failures > 0 {
            if now < recent.backoff_until {
                return false;
            }
            // The other logins wait for the result of this one.
            recent.backoff_until = now + timeout;
        }
        true
    }

    /// How long it will be left alone. `None` while it is well.
    pub fn rests(&self) -> Option<Duration> {
        let recent = self.recent();
        (recent.failures > 0).then(|| recent.backoff_until.saturating_sub(clock::monotonic()))
    }

    /// Why it has failed. `None` while it is well.
    pub fn failure(&self) -> Option<String> {
        self.recent().reason.clone()
    }

    /// Notes whether `server` has answered, and logs it if that has changed. True when it has just
    /// failed.
    pub fn note<T, E: std::error::Error>(
        &self,
        server: &dyn fmt::Display,
        answered: &Result<T, E>,
    ) -> bool {
        let mut recent = self.recent();
        match answered {
            Ok(_) if recent.failures > 0 => {
                *recent = RecentFailures::default();
                tracing::info!(%server, "server is available again");
                false
            }
            Ok(_) => false,
            Err(error) => {
                let is_news = recent.failures == 0;
                if is_news {
                    tracing::warn!(%server, error = chain(error), "server failed");
                    recent.reason = Some(chain(error));
                }
                recent.failures = recent.failures.saturating_add(1);
                let doubled =
                    self.backoff_min.saturating_mul(1 << recent.failures.min(6).saturating_sub(1));
                recent.backoff_until = clock::monotonic() + doubled.min(self.backoff_max);
                is_news
            }
        }
    }

    fn recent(&self) -> MutexGuard<'_, RecentFailures> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
