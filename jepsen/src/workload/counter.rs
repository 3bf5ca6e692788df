//! The counters of a token only go forward, whichever nodes get the passcodes, and in whatever
//! order.
//!
//! Different nodes get three neighbouring counters of one token at the same time. The cluster may
//! accept any of them, but no counter before one that it has accepted already.

use std::time::Duration;

use anyhow::Result;
use serde_json::json;

use super::actor::client::{Party, Racer};
use super::actor::users::Pool;
use super::{Stage, Workload, logins};
use crate::checker::{Check, Checker};
use crate::client::radius::{Question, Reply};
use crate::generator::Generator;
use crate::rng::Rng;

pub(super) const NAME: &str = "counter";
const CLIENTS: usize = 2;
const GAP: Duration = Duration::from_millis(12);
const NEIGHBOURS: u64 = 3;
/// Number of counters of one token. Then the next token follows.
const COUNTERS_MAX: u64 = 90;

/// The workload of this module.
pub(super) struct Counter(Pool);

impl Counter {
    pub(super) fn new(rng: &Rng) -> Self {
        Self(Pool::new(NAME, 1_000, rng))
    }
}

impl Workload for Counter {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a token's counter never goes back"
    }

    fn users(&self) -> String {
        self.0.rows()
    }

    fn clients(&self) -> usize {
        CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut party = Party::new(stage, NAME, number)?;
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), GAP, &[(1, ())]);
        let mut user = self.0.take()?;
        let mut counter = 0;
        while generator.draw().is_some() {
            let key = format!("{NAME}/{}", user.name);
            let mut counters: Vec<u64> = (counter..counter + NEIGHBOURS).collect();
            party.rng.shuffle(&mut counters);
            let routes = party.routes(counters.len());
            let racers = routes.into_iter().zip(&counters).map(|(route, &counter)| {
                let passcode = user.key.passcode(counter);
                let flight = party.flight(&Question::of(&user.name, &passcode), route);
                Racer { f: "login", key: &key, value: json!({ "counter": counter }), flight }
            });
            let racers = racers.collect();
            let replies = party.race(racers)?;
            let accepted = replies.contains(&Some(Reply::Accept));
            // If the outcome is unknown, the token's counter may be anywhere in the look-ahead
            // window. After some such rounds it might be outside.
            counter += NEIGHBOURS;
            if !accepted || counter >= COUNTERS_MAX {
                (user, counter) = (self.0.take()?, 0);
            }
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        logins("counter/", Checker::Counter)
    }
}
