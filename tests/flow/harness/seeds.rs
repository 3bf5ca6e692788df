//! Runs a generated test with many seeds.

use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::{env, thread};

/// The seeds that the environment variable `name` chooses, such as `7` or `1-100`.
pub(crate) fn chosen(name: &str, default: RangeInclusive<u64>) -> RangeInclusive<u64> {
    let Ok(text) = env::var(name) else { return default };
    let (first, last) = text.split_once('-').unwrap_or((text.as_str(), text.as_str()));
    match (first.parse::<u64>(), last.parse::<u64>()) {
        (Ok(first), Ok(last)) if first <= last => first..=last,
        _ => panic!("{name} is {text:?}; use a seed such as 7, or a range such as 1-100"),
    }
}

/// Tries all `seeds` on all cores, prints how many have passed, and fails unless all have.
pub(crate) fn run_all(
    title: &str,
    seeds: RangeInclusive<u64>,
    passes: impl Fn(u64) -> bool + Sync,
) {
    let count = seeds.clone().count();
    let seeds = Mutex::new(seeds);
    let next_seed = || seeds.lock().expect("no worker panics").next();
    let failed = Mutex::new(Vec::new());
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                while let Some(seed) = next_seed() {
                    if !passes(seed) {
                        failed.lock().expect("no worker panics").push(seed);
                    }
                }
            });
        }
    });
    let failed = failed.into_inner().expect("no worker panics");
    println!("{title}: {} of {count} seeds passed", count - failed.len());
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}
