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
    lately: Mutex<Lately>,
    rest_min: Duration,
    rest_max: Duration,
}

impl Default for Health {
    fn default() -> Self {
        Self::resting(REST_MIN, REST_MAX)
    }
}

#[derive(Default)]
struct Lately {
    failures: u32,
    /// The time until which it rests, by the monotonic clock.
    rests_until: Duration,
    /// Why it has failed first.
    reason: Option<String>,
}

impl Health {
    /// Leaves a server alone for `rest_min` after its first failure, and for `rest_max` after many.
    pub fn resting(rest_min: Duration, rest_max: Duration) -> Self {
        Self { lately: Mutex::default(), rest_min, rest_max }
    }

    /// Whether it may be asked now. After a failure, one login at a time may ask it, for `timeout`
    /// at most.
    pub fn is_due(&self, timeout: Duration) -> bool {
        let now = clock::monotonic();
        let mut lately = self.lately();
        if lately.failures > 0 {
            if now < lately.rests_until {
                return false;
            }
            // The other logins wait for the result of this one.
            lately.rests_until = now + timeout;
        }
        true
    }

    /// How long it will be left alone. `None` while it is well.
    pub fn rests(&self) -> Option<Duration> {
        let lately = self.lately();
        (lately.failures > 0).then(|| lately.rests_until.saturating_sub(clock::monotonic()))
    }

    /// Why it has failed. `None` while it is well.
    pub fn failure(&self) -> Option<String> {
        self.lately().reason.clone()
    }

    /// Notes whether `server` has answered, and logs it if that has changed. True when it has just
    /// failed.
    pub fn note<T, E: std::error::Error>(
        &self,
        server: &dyn fmt::Display,
        answered: &Result<T, E>,
    ) -> bool {
        let mut lately = self.lately();
        match answered {
            Ok(_) if lately.failures > 0 => {
                *lately = Lately::default();
                tracing::info!(%server, "a server answers again");
                false
            }
            Ok(_) => false,
            Err(error) => {
                let is_news = lately.failures == 0;
                if is_news {
                    tracing::warn!(%server, error = chain(error), "a server fails");
                    lately.reason = Some(chain(error));
                }
                lately.failures = lately.failures.saturating_add(1);
                let doubled =
                    self.rest_min.saturating_mul(1 << lately.failures.min(6).saturating_sub(1));
                lately.rests_until = clock::monotonic() + doubled.min(self.rest_max);
                is_news
            }
        }
    }

    fn lately(&self) -> MutexGuard<'_, Lately> {
        self.lately.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
