//! A model company lives on a real node for three years.
//!
//! Each day, some [`actor`]s do what users and administrators do, and then every [`check`] compares the node
//! with the [`model`], which states what the manual promises. Everything follows from a seed.
//! `docs/develop/test-suites.md` says how to run and extend it.

mod actor;
mod calendar;
mod check;
mod company;
mod file;
mod front;
mod grant;
mod model;
mod sign_in;
mod story;
mod token;

use std::ops::RangeInclusive;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, mpsc};
use std::{env, thread};

use anyhow::Result;

use self::company::Company;
use self::story::Story;
use crate::harness::{Scene, flow};

/// The environment variable that chooses the seeds, such as `7` or `1-100`.
const SEEDS: &str = "WATCHWORD_YEARS_SEEDS";

#[test]
fn model_company_passes_a_month() {
    assert!(passes(1, 30), "see above");
}

#[test]
#[ignore = "slow"]
fn model_company_passes_three_years() {
    let seeds = Mutex::new(chosen_seeds());
    let next_seed = || seeds.lock().expect("no worker panics").next();
    let failed = Mutex::new(Vec::new());
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                while let Some(seed) = next_seed() {
                    if !passes(seed, 3 * 365) {
                        failed.lock().expect("no worker panics").push(seed);
                    }
                }
            });
        }
    });
    let failed = failed.into_inner().expect("no worker panics");
    let count = chosen_seeds().count();
    println!("years: {} of {count} seeds passed", count - failed.len());
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}

fn chosen_seeds() -> RangeInclusive<u64> {
    let Ok(text) = env::var(SEEDS) else { return 1..=1 };
    let (first, last) = text.split_once('-').unwrap_or((text.as_str(), text.as_str()));
    match (first.parse::<u64>(), last.parse::<u64>()) {
        (Ok(first), Ok(last)) if first <= last => first..=last,
        _ => panic!("{SEEDS} is {text:?}; use a seed such as 7, or a range such as 1-100"),
    }
}

/// Runs one seed, and prints the result.
fn passes(seed: u64, days: u32) -> bool {
    let story = Story::default();
    let told = story.clone();
    let (sender, results) = mpsc::channel();
    let run = catch_unwind(AssertUnwindSafe(|| {
        flow(async move |at| {
            sender.send(live(at, seed, days, told).await).expect("the test waits");
        });
    }));
    let problem = match run.map(|()| results.recv().expect("a result")) {
        Ok(Ok(summary)) => {
            println!("years: seed {seed} passed: {days} days, {summary}");
            return true;
        }
        Ok(Err(error)) => format!("{error:#}"),
        Err(_) => "the test or the node panicked; see above".to_owned(),
    };
    println!(
        "years: seed {seed} failed on day {}: {problem}\n{}To repeat it: {SEEDS}={seed} cargo test \
         --test flow model_company -- --ignored --nocapture\n",
        story.day(),
        story.recent(),
    );
    false
}

/// Returns a summary of what happened.
async fn live(at: Scene, seed: u64, days: u32, story: Story) -> Result<String> {
    let mut company = Company::found(at, seed, story).await?;
    for day in 0..days {
        company.begin_day(day).await;
        for (number, actor) in (0..).zip(actor::ALL) {
            // Each actor has a turn in the first days, so that a short run includes the rare ones.
            if number == day || company.one_in(actor.every_days) {
                (actor.act)(&mut company).await?;
            }
        }
        for check in check::ALL {
            check(&mut company).await?;
        }
    }
    Ok(company.totals.to_string())
}
