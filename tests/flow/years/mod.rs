//! A model company lives on a real node for three years.
//!
//! Each day, some [`actor`]s do what users and administrators do, and then every [`check`] compares the node
//! with the [`model`], which states what the manual promises. Everything follows from a seed.
//! `docs/develop/test-suites.md` says how to run and extend it.

mod actor;
mod agency;
mod calendar;
mod check;
mod company;
mod emergency;
mod file;
mod front;
mod grant;
mod model;
mod sign_in;
mod story;
mod token;

use anyhow::Result;

use self::company::Company;
use self::story::Story;
use crate::harness::{Scene, seeds, try_flow};

/// The environment variable that chooses the seeds, such as `7` or `1-100`.
const SEEDS: &str = "WATCHWORD_YEARS_SEEDS";
/// The days of a short run.
const MONTH: u32 = 30;

#[test]
fn model_company_passes_a_month() {
    assert!(passes(1, MONTH), "see above");
}

#[test]
#[ignore = "slow"]
fn model_company_passes_three_years() {
    seeds::run_all("years", seeds::chosen(SEEDS, 1..=1), |seed| passes(seed, 3 * 365));
}

/// Runs one seed, and prints the result.
fn passes(seed: u64, days: u32) -> bool {
    let story = Story::default();
    let told = story.clone();
    let problem = match try_flow(async move |at| live(at, seed, days, told).await) {
        Ok(summary) => {
            println!("years: seed {seed} passed: {days} days, {summary}");
            return true;
        }
        Err(error) => format!("{error:#}"),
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
        let slow = if day < MONTH { &[] } else { actor::SLOW };
        let actors = (0..).zip(actor::ALL).chain((MONTH..).zip(slow));
        for (first_day, actor) in actors {
            // Each actor has an early turn, so that every run includes the rare ones.
            if first_day == day || company.one_in(actor.every_days) {
                (actor.act)(&mut company).await?;
            }
        }
        for check in check::ALL {
            check(&mut company).await?;
        }
    }
    Ok(company.totals.to_string())
}
