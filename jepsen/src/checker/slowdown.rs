//! A fault that sign-ins must not notice: each is accepted, and they take no longer than before.
//!
//! The bounds leave room for a busy machine. A sign-in that waited for the fault would exceed them
//! by far. `tests/bench/backup.sh` measures small differences.

use std::time::Duration;

use super::{Anomaly, Finding};
use crate::fault;
use crate::history::Event;
use crate::operation::{Malformed, Operation};

/// By how much the median may grow.
const MEDIAN_FACTOR: u32 = 2;
/// By how much a sign-in may exceed the slowest one before the fault.
const SLOWEST_MARGIN: Duration = Duration::from_secs(1);

/// Compares the sign-ins during the first fault with those before it.
///
/// # Errors
/// When a sign-in has no verdict.
pub fn check(events: &[Event], operations: &[Operation<'_>]) -> Result<Finding, Malformed> {
    let unknown = |summary: &str| Ok(Finding::unknown("slowdown", summary.to_owned(), Vec::new()));
    let Some(window) = fault::windows(events).into_iter().find(fault::Window::has_acted) else {
        return unknown("the fault had no effect");
    };
    let before = by_latency(operations, 0..window.from);
    let during = by_latency(operations, window.from..window.until);
    let (Some(usual), Some(faulty)) = (Latencies::of(&before), Latencies::of(&during)) else {
        return unknown("there were no sign-ins before the fault, or none during it");
    };
    let mut anomalies = Vec::new();
    for one in &during {
        if !one.is_ok() || !one.accepted()? {
            anomalies.push(Anomaly::of(one.key(), "it was not accepted".to_owned(), &[*one]));
        } else if latency(one) > usual.slowest + SLOWEST_MARGIN {
            let what = format!("it took {:.1?}", latency(one));
            anomalies.push(Anomaly::of(one.key(), what, &[*one]));
        }
    }
    let summary = format!(
        "{} sign-ins during the fault: median {:.1?}, slowest {:.1?}; before it {:.1?} and {:.1?}",
        during.len(),
        faulty.median,
        faulty.slowest,
        usual.median,
        usual.slowest
    );
    if faulty.median > usual.median * MEDIAN_FACTOR {
        anomalies.push(Anomaly::of("", summary.clone(), &[]));
    }
    Ok(Finding::conclude("slowdown", during.len(), summary, anomalies))
}

struct Latencies {
    median: Duration,
    slowest: Duration,
}

impl Latencies {
    fn of(sorted: &[Operation<'_>]) -> Option<Self> {
        let median = latency(sorted.get(sorted.len() / 2)?);
        Some(Self { median, slowest: latency(sorted.last()?) })
    }
}

/// The operations that began in `period`, the fastest first.
fn by_latency<'a>(
    operations: &[Operation<'a>],
    period: std::ops::Range<u64>,
) -> Vec<Operation<'a>> {
    let mut found = operations.to_vec();
    found.retain(|one| period.contains(&one.invocation.time));
    found.sort_by_key(latency);
    found
}

fn latency(operation: &Operation<'_>) -> Duration {
    Duration::from_nanos(operation.latency().unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::checker::Validity;
    use crate::sample::Sample;

    /// One sign-in of 10 ms, and then sign-ins of these milliseconds during a fault.
    fn validity(acted: u64, verdict: &str, during: &[u64]) -> Validity {
        let mut sample = Sample::new();
        let sign_in = |sample: &mut Sample, verdict: &str, milliseconds: u64| {
            sample.done("sign-in", "jo", json!({ "verdict": verdict }));
            sample.events.last_mut().expect("its end").time += milliseconds * 1_000_000;
        };
        sign_in(&mut sample, "accept", 10);
        sample.nemesis("frozen-share", "start", 0);
        for milliseconds in during {
            sign_in(&mut sample, verdict, *milliseconds);
        }
        sample.nemesis("frozen-share", "stop", acted);
        check(&sample.events, &sample.operations()).expect("well-formed").validity
    }

    #[test]
    fn slow_and_denied_sign_ins_are_found() {
        assert_eq!(validity(1, "accept", &[10, 15, 500]), Validity::Valid);
        assert_eq!(validity(1, "accept", &[10, 25, 25]), Validity::Invalid);
        assert_eq!(validity(1, "accept", &[10, 10, 1_100]), Validity::Invalid);
        assert_eq!(validity(1, "reject", &[10]), Validity::Invalid);
    }

    #[test]
    fn a_fault_without_effect_or_sign_ins_proves_nothing() {
        assert_eq!(validity(0, "accept", &[10]), Validity::Unknown);
        assert_eq!(validity(1, "accept", &[]), Validity::Unknown);
    }
}
