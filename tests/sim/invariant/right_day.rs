//! No entry has a time stamp of a wrong day, whatever day all clocks show at a start.

use super::{Invariant, Moment};
use crate::environment::entropy;

/// How far the time of a state may be from the true time, in milliseconds. A node trusts a clock
/// that is up to a day from the last known time, and single clocks may be some minutes wrong
/// besides.
const APART_MS_MAX: u64 = 25 * 60 * 60 * 1000;

/// Checks the time in the nodes' states.
pub(super) struct RightDay;

impl Invariant for RightDay {
    fn name(&self) -> &'static str {
        "nothing is stamped on a wrong day"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        let now = entropy::true_time_ms();
        let is_wrong = |time: u64| time != 0 && time.abs_diff(now) > APART_MS_MAX;
        match moment.nodes.iter().find(|seen| is_wrong(seen.state.time().0)) {
            None => Ok(()),
            Some(seen) => {
                let days = seen.state.time().0.abs_diff(now) / (24 * 60 * 60 * 1000);
                Err(format!("the latest entry of node {} is dated {days} days off", seen.node))
            }
        }
    }
}
