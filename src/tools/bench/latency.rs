//! A histogram of latencies: log-linear, so that its size is fixed and its error relative.
//!
//! Each power of two is cut into 128 equal buckets, and a value is read back as the middle of its
//! bucket: less than 0.4 % off. Recording is two shifts and an addition, because it happens once
//! per login on the cores that the server under test needs.

use std::time::Duration;

/// Buckets per power of two, as a power of two itself.
const SUB_BITS: u32 = 7;
const SUB_BUCKETS: u64 = 1 << SUB_BITS;
/// 0..128 one by one, then 57 powers of two with 128 buckets each.
const BUCKETS: usize = (64 - SUB_BITS as usize + 1) << SUB_BITS;

/// How often each latency occurred, in nanoseconds.
#[derive(Clone, Debug)]
pub(super) struct Histogram {
    buckets: Vec<u64>,
    count: u64,
    max: u64,
}

impl Histogram {
    pub(super) fn new() -> Self {
        Self { buckets: vec![0; BUCKETS], count: 0, max: 0 }
    }

    /// Counts one latency.
    pub(super) fn record(&mut self, latency: Duration) {
        let nanos = u64::try_from(latency.as_nanos()).unwrap_or(u64::MAX);
        if let Some(bucket) = self.buckets.get_mut(bucket_of(nanos)) {
            *bucket += 1;
        }
        self.count += 1;
        self.max = self.max.max(nanos);
    }

    /// Adds everything that `other` counted.
    pub(super) fn merge(&mut self, other: &Self) {
        for (ours, theirs) in self.buckets.iter_mut().zip(&other.buckets) {
            *ours += theirs;
        }
        self.count += other.count;
        self.max = self.max.max(other.max);
    }

    /// Returns the latency that `permille` of a thousand logins do not exceed. `None`: nothing was
    /// counted.
    pub(super) fn quantile(&self, permille: u64) -> Option<Duration> {
        if self.count == 0 {
            return None;
        }
        let rank = (self.count.saturating_mul(permille)).div_ceil(1_000).max(1);
        let mut seen = 0;
        let found = self.buckets.iter().position(|&count| {
            seen += count;
            seen >= rank
        });
        let nanos = found.map_or(self.max, middle_of).min(self.max);
        Some(Duration::from_nanos(nanos))
    }

    /// Returns the exact longest latency. `None`: nothing was counted.
    pub(super) fn max(&self) -> Option<Duration> {
        (self.count > 0).then_some(Duration::from_nanos(self.max))
    }
}

fn bucket_of(nanos: u64) -> usize {
    // Values below 256 have a bucket of their own: `shift` is zero for the first two groups.
    let shift = (63 - SUB_BITS).saturating_sub((nanos | SUB_BUCKETS).leading_zeros());
    let group = u64::from(shift) << SUB_BITS;
    usize::try_from(group + (nanos >> shift)).unwrap_or(BUCKETS - 1)
}

fn middle_of(bucket: usize) -> u64 {
    let bucket = bucket as u64;
    let shift = (bucket >> SUB_BITS).saturating_sub(1);
    let low = (bucket - (shift << SUB_BITS)) << shift;
    low + ((1 << shift) >> 1)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_ends_of_the_range_have_buckets() {
        assert_eq!(bucket_of(0), 0);
        assert_eq!(bucket_of(u64::MAX), BUCKETS - 1);
        assert!((0..BUCKETS).all(|bucket| bucket_of(middle_of(bucket)) == bucket));
    }

    #[test]
    fn an_empty_histogram_has_no_quantiles() {
        assert_eq!(Histogram::new().quantile(500), None);
        assert_eq!(Histogram::new().max(), None);
    }

    #[test]
    fn merging_adds() {
        let (mut one, mut two) = (Histogram::new(), Histogram::new());
        one.record(Duration::from_nanos(10));
        two.record(Duration::from_nanos(200));
        one.merge(&two);
        assert_eq!(one.quantile(500), Some(Duration::from_nanos(10)));
        assert_eq!(one.max(), Some(Duration::from_nanos(200)));
    }

    proptest! {
        #[test]
        fn quantiles_are_within_one_percent_of_the_sorted_list(
            mut values in prop::collection::vec(0..10_000_000_000u64, 1..300),
            permille in 1..=1_000u64,
        ) {
            let mut histogram = Histogram::new();
            values.iter().for_each(|&nanos| histogram.record(Duration::from_nanos(nanos)));
            values.sort_unstable();
            let rank = (values.len() as u64 * permille).div_ceil(1_000) as usize;
            let exact = values[rank - 1];
            let found = histogram.quantile(permille).expect("counted").as_nanos() as u64;
            prop_assert!(found.abs_diff(exact) * 100 <= exact, "{found} for {exact}");
        }
    }
}
