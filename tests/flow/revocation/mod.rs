//! Access that was taken away stays away, in generated histories.
//!
//! An [`act`] does something at a real node, and states its [`intent`]: what it names. The [`judge`] replays each
//! new log entry, and compares the [`right`]s before and after it. It knows three rules, and no single case:
//!
//! 1. What an acknowledged act takes away is gone at once, and until an act names it again.
//! 2. Nobody gains or loses a right that the current act does not name.
//! 3. An account, a token's key and a passcode each serve one user, once.
//!
//! `docs/develop/test-suites.md` says how to run and extend it.

mod act;
mod command;
mod intent;
mod judge;
mod right;
mod world;

use std::collections::BTreeSet;
use std::sync::Mutex;

use anyhow::{Context, Result};

use self::intent::{Intent, Scope};
use self::world::World;
use crate::admin::repetition::script::{Script, lines};
use crate::harness::{Scene, flow, seeds, try_flow};

/// The environment variable that chooses the seeds, such as `7` or `1-10000`.
const SEEDS: &str = "WATCHWORD_HISTORY_SEEDS";
const ACTS: usize = 24;

#[test]
fn revoked_access_stays_revoked_in_a_few_histories() {
    for seed in 1..=4 {
        assert!(passes(seed).is_some(), "see above");
    }
}

#[test]
#[ignore = "slow"]
fn revoked_access_stays_revoked_in_many_histories() {
    let acts = Mutex::new(0);
    seeds::run_all("histories", seeds::chosen(SEEDS, 5..=40), |seed| {
        let Some(acknowledged) = passes(seed) else { return false };
        *acts.lock().expect("no worker panics") += acknowledged;
        true
    });
    println!("histories: {} acknowledged acts", acts.into_inner().expect("no worker panics"));
}

/// The script has a request for each operation, so a new one takes part without an act of its own.
#[test]
#[ignore = "slow"]
fn no_operation_gives_back_what_it_does_not_name() {
    flow(async |at| {
        let mut script = Script::set_up(&at).await;
        let mut world = World::create(at.clone(), 1).await.expect("a world");
        for line in lines().iter().filter(|line| line.mark != "kill") {
            world.act_at_random(act::WITHOUT_TIME).await.expect("the rules hold");
            let call = script.call(&at, line).await;
            let reply = at.send(&call).await;
            // Some requests need three nodes. What they answer is the subject of another test.
            script.take(line, &reply);
            let intent = Intent::naming(Scope::Strangers);
            world.judge(&call.route, intent).await.expect("the rules hold");
        }
        let seen = world.judge.commands();
        let missing: BTreeSet<_> =
            command::WIDENING.iter().filter(|name| !seen.contains(**name)).collect();
        assert!(missing.is_empty(), "no history has these commands: {missing:?}");
    });
}

/// Runs one seed. Returns the number of acknowledged acts, or prints what is wrong.
fn passes(seed: u64) -> Option<usize> {
    match try_flow(async move |at| live(at, seed).await) {
        Ok(acknowledged) => Some(acknowledged),
        Err(error) => {
            println!(
                "histories: seed {seed} failed: {error:#}\nTo repeat it: {SEEDS}={seed} cargo test \
                 --test flow many_histories -- --ignored --nocapture\n"
            );
            None
        }
    }
}

async fn live(at: Scene, seed: u64) -> Result<usize> {
    at.begin_time_lapse().await;
    let mut world = World::create(at, seed).await.context("cannot set up")?;
    let acts = match seed % 10 {
        0 => &[act::ON_END_DATES],
        3 => &[act::ON_PHONES],
        _ => act::ALL,
    };
    for _ in 0..ACTS {
        world.act_at_random(acts).await?;
    }
    Ok(world.acknowledged)
}
