//! Several nodes get the same passcode at the same moment. Only one login is accepted.
//!
//! A key of the history is one counter of a token. Sometimes a client repeats a passcode that was
//! accepted before, at a node that may not know this yet. At the end, after all nodes were down, it
//! repeats many of them.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::Value;

use super::actor::client::{Party, Racer};
use super::actor::users::Pool;
use super::{Stage, Workload, logins};
use crate::checker::{Check, Checker};
use crate::client::radius::{Question, Reply};
use crate::generator::Generator;
use crate::rng::Rng;

pub(super) const NAME: &str = "passcode";
const CLIENTS: usize = 4;
const GAP: Duration = Duration::from_millis(12);
/// Number of counters of one token. Then the next token follows.
const COUNTERS_MAX: u64 = 40;
/// How many of the latest accepted passcodes are repeated at the end.
const REPLAYED_MAX: usize = 500;
/// How long a node may take to answer then. There may be only two nodes to ask, on a slow machine.
const REPLAY_RETRY: Duration = Duration::from_secs(3);

/// The workload of this module.
pub(super) struct Passcode {
    pool: Pool,
    /// The accepted passcodes: the user's place in the pool, and the counter.
    used: Mutex<Vec<(usize, u64)>>,
}

#[derive(Clone, Copy)]
enum Act {
    Race,
    Replay,
}

impl Passcode {
    pub(super) fn new(rng: &Rng) -> Self {
        Self { pool: Pool::new(NAME, 3_000, rng), used: Mutex::default() }
    }

    fn used(&self) -> MutexGuard<'_, Vec<(usize, u64)>> {
        self.used.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Workload for Passcode {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a passcode is accepted once, however many nodes it is typed at"
    }

    fn users(&self) -> String {
        self.pool.rows()
    }

    fn clients(&self) -> usize {
        CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut party = Party::new(stage, NAME, number)?;
        let mix = [(9, Act::Race), (1, Act::Replay)];
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), GAP, &mix);
        let mut user = self.pool.take()?;
        let mut counter = 0;
        while let Some(act) = generator.draw() {
            let (counter_now, racers) = match act {
                Act::Replay if counter > 0 => (counter - 1, 1),
                Act::Race | Act::Replay => (counter, 2 + party.rng.below(3)),
            };
            let key = format!("{NAME}/{}/{counter_now}", user.name);
            let passcode = user.key.passcode(counter_now);
            let question = Question::of(&user.name, &passcode);
            let routes = party.routes(racers);
            let racers = routes.into_iter().map(|route| {
                let flight = party.flight(&question, route);
                Racer { f: "consume", key: &key, value: Value::Null, flight }
            });
            let racers = racers.collect();
            let accepted = party.race(racers)?.contains(&Some(Reply::Accept));
            if counter_now < counter {
                continue;
            }
            if accepted {
                self.used().push((user.place, counter));
            }
            counter += 1;
            // If no request has won the race, one may still win later. This cannot affect other
            // races if the token is not used again.
            if !accepted || counter == COUNTERS_MAX {
                (user, counter) = (self.pool.take()?, 0);
            }
        }
        Ok(())
    }

    fn final_reads(&self, stage: &Stage<'_>) -> Result<()> {
        let mut party = Party::with_retry(stage, NAME, self.clients(), REPLAY_RETRY)?;
        let used = std::mem::take(&mut *self.used());
        for (place, counter) in used.into_iter().rev().take(REPLAYED_MAX) {
            let user = self.pool.at(place)?;
            let key = format!("{NAME}/{}/{counter}", user.name);
            let passcode = user.key.passcode(counter);
            let flight = party.flight_anywhere(&Question::of(&user.name, &passcode));
            let racer = Racer { f: "consume", key: &key, value: Value::Null, flight };
            let answers = party.race(vec![racer])?;
            ensure!(answers.iter().all(Option::is_some), "a passcode typed again has no answer");
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        logins("passcode/", Checker::Consume { budget: 1 })
    }
}
