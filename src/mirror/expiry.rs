//! Decides which copies have expired, from nothing but the times at which they arrived on this host.
//!
//! A copy ages only while new ones arrive. So neither a silent cluster nor a jump of this host's clock
//! expires anything, and a node cannot make time pass faster than it does.

use std::cmp::Reverse;
use std::time::Duration;

use watchword_backup::MirroredKind;
use watchword_base::clock;
use watchword_core::time::{HOUR_MS, Timestamp};

use crate::Result;
use crate::store::Store;

/// A base needs the journals that began this long before it. A node begins one every hour.
pub(crate) const JOURNAL_OVERLAP_MS: u64 = 2 * HOUR_MS;
/// The most that a pause between two arrivals counts for.
const PAUSE_MS_MAX: u64 = 2 * HOUR_MS;
/// How many bases stay, however old they are.
const BASES_MIN: usize = 2;

/// Deletes the copies that have been kept for `keep`. Blocks.
pub(crate) fn prune(store: &Store, keep: Duration, now: Timestamp) -> Result<()> {
    let copies = store.scan()?.copies;
    let arrivals = copies.iter().map(|copy| (copy.file.kind(), copy.arrived)).collect();
    let Some(horizon) = horizon(arrivals, keep, now) else { return Ok(()) };
    for copy in copies.iter().filter(|copy| copy.arrived < horizon) {
        store.remove(copy)?;
    }
    Ok(())
}

/// What arrived before this time has expired. `None`: nothing has.
fn horizon(
    mut arrivals: Vec<(MirroredKind, Timestamp)>,
    keep: Duration,
    now: Timestamp,
) -> Option<Timestamp> {
    arrivals.retain(|&(kind, time)| {
        matches!(kind, MirroredKind::Base | MirroredKind::Journal) && time <= now
    });
    arrivals.sort_unstable_by_key(|&(_, time)| Reverse(time));
    let mut bases = arrivals.iter().filter(|(kind, _)| *kind == MirroredKind::Base);
    let (_, oldest_needed) = bases.nth(BASES_MIN - 1)?;
    let needed_from = Timestamp(oldest_needed.0.saturating_sub(JOURNAL_OVERLAP_MS));
    let mut age_ms = 0;
    for [(_, later), (_, earlier)] in arrivals.array_windows() {
        age_ms += later.ms_since(*earlier).min(PAUSE_MS_MAX);
        if age_ms >= clock::in_ms(keep) {
            return Some(needed_from.min(*earlier));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use MirroredKind::{Base, Journal};
    use proptest::prelude::*;

    use super::*;

    const KEEP: Duration = Duration::from_hours(24);

    fn hour(hour: u64) -> Timestamp {
        Timestamp(hour * HOUR_MS)
    }

    /// A journal every hour, and a base every six.
    fn healthy(hours: std::ops::RangeInclusive<u64>) -> Vec<(MirroredKind, Timestamp)> {
        let bases = hours.clone().filter(|it| it % 6 == 0).map(|it| (Base, hour(it)));
        hours.map(|it| (Journal, hour(it))).chain(bases).collect()
    }

    #[test]
    fn copies_expire_only_while_new_ones_arrive() {
        assert_eq!(horizon(healthy(0..=100), KEEP, hour(100)), Some(hour(76)));
        assert_eq!(horizon(healthy(0..=100), KEEP, hour(9_000)), Some(hour(76)));
        let after_outage = [healthy(0..=100), healthy(9_000..=9_000)].concat();
        assert_eq!(horizon(after_outage, KEEP, hour(9_000)), Some(hour(78)));
    }

    #[test]
    fn the_newest_bases_and_their_journals_stay() {
        let mut arrivals = healthy(0..=100);
        arrivals.retain(|&(kind, time)| kind == Journal || time <= hour(18));
        assert_eq!(horizon(arrivals, KEEP, hour(100)), Some(hour(10)));
    }

    proptest! {
        #[test]
        fn no_arrivals_expire_a_copy_early(
            arrivals in prop::collection::vec((any::<bool>(), 0..120 * HOUR_MS), 0..300),
            now in 0..120 * HOUR_MS,
        ) {
            let arrivals = arrivals.into_iter();
            let arrivals =
                arrivals.map(|(is_base, ms)| (if is_base { Base } else { Journal }, Timestamp(ms)));
            if let Some(horizon) = horizon(arrivals.collect(), KEEP, Timestamp(now)) {
                prop_assert!(horizon.plus_ms(clock::in_ms(KEEP)) <= Timestamp(now));
            }
        }
    }
}
