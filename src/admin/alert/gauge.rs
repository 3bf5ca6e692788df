//! The alerts as a metric. The sender counts them, so that a scrape never waits for other nodes.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use watchword_api::{AlertCode, AlertView};
use watchword_base::clock;

use super::is_never_sent;
use crate::Admin;

/// How long after a scrape the next one is expected.
const SCRAPE_INTERVAL_MAX: Duration = Duration::from_secs(15 * 60);

/// The number of active alerts with one code.
#[derive(Clone)]
pub struct AlertGauge {
    /// Their code.
    pub code: AlertCode,
    /// `critical`, `warning`, or `info` for those that are never sent.
    pub severity: &'static str,
    /// How many there are.
    pub count: usize,
}

#[derive(Default)]
pub(crate) struct AlertGauges(Mutex<Counted>);

#[derive(Default)]
struct Counted {
    gauges: Vec<AlertGauge>,
    /// On the monotonic clock.
    scraped_at: Option<Duration>,
}

impl AlertGauges {
    /// Whether anybody reads them. Otherwise counting is not worth the traffic between the nodes.
    pub(super) fn are_scraped(&self) -> bool {
        let scraped_at = self.counted().scraped_at;
        scraped_at.is_some_and(|at| clock::monotonic().saturating_sub(at) < SCRAPE_INTERVAL_MAX)
    }

    /// Counts `active`. Only the leader knows that there are no others, so only it reports zeros.
    pub(super) fn set(&self, active: &[&AlertView], is_leader: bool) {
        let gauge = |&code: &AlertCode| {
            let count = active.iter().filter(|alert| alert.code == Some(code)).count();
            (is_leader || count > 0).then(|| AlertGauge { code, severity: severity(code), count })
        };
        self.counted().gauges = AlertCode::ALL.iter().filter_map(gauge).collect();
    }

    fn counted(&self) -> MutexGuard<'_, Counted> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Admin {
    /// The alerts at the last check. The first call starts the checks, and may return nothing.
    pub fn alert_gauges(&self) -> Vec<AlertGauge> {
        let mut counted = self.services.alert_gauges.counted();
        counted.scraped_at = Some(clock::monotonic());
        counted.gauges.clone()
    }
}

fn severity(code: AlertCode) -> &'static str {
    let example = code.about("", String::new());
    if is_never_sent(&example) {
        "info"
    } else if example.is_critical() {
        "critical"
    } else {
        "warning"
    }
}
