//! When messages will be out.

use watchword_core::outbox::{MessageId, Priority};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// So many SMS are written to estimate the length of all.
const SAMPLE_SIZE: usize = 50;

/// When so many bulk emails or SMS segments will be sent. `None`: no provider works.
pub fn done_at(state: &State, medium: Medium, mut units: u64, now: Timestamp) -> Option<Timestamp> {
    let mut working = state.carriers(medium);
    working.retain(|(id, _)| state.outbox().usage(*id).failure.is_none());
    let ((last, last_provider), earlier) = working.split_last()?;
    // Each takes its day's share before the next one gets any.
    let mut time = now;
    for (id, provider) in earlier {
        let usage = state.outbox().usage(*id);
        let allowance = provider.fields.allowance();
        let share = units.min(usage.room(allowance, Priority::Bulk, now).into());
        time = usage.forecast(allowance, share, time);
        units -= share;
    }
    Some(state.outbox().usage(*last).forecast(last_provider.fields.allowance(), units, time))
}

/// The segments of all these SMS, from an evenly spread sample.
pub fn estimate_segments(messages: &[MessageId], segments: impl Fn(MessageId) -> u32) -> u64 {
    let sample = messages.iter().step_by(messages.len().div_ceil(SAMPLE_SIZE).max(1));
    let size = sample.len().max(1) as u64;
    let total: u64 = sample.map(|&id| u64::from(segments(id))).sum();
    (total * messages.len() as u64).div_ceil(size)
}
