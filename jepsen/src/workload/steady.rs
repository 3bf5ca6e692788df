//! Users log in at every node all the time, and do everything right.
//!
//! Each client stays with one node and sends each request only once. So no retry and no other node
//! can hide a login that a node drops, and the history shows how long each one has waited.

use std::time::Duration;

use anyhow::Result;
use serde_json::Value;

use super::actor::client::{Party, Racer};
use super::actor::users::Pool;
use super::{Stage, Workload, logins};
use crate::checker::{Check, Checker};
use crate::client::radius::Question;
use crate::generator::Generator;
use crate::rng::Rng;

pub(super) const NAME: &str = "steady";
const CLIENTS: usize = 15;
/// Number of users that one client logs in at the same time.
const AT_ONCE: usize = 4;
const GAP: Duration = Duration::from_millis(300);
/// A client gives up after four times this: the ten seconds after which a node does, too.
const RETRY: Duration = Duration::from_millis(2_500);

/// The workload of this module.
pub(super) struct Steady(Pool);

impl Steady {
    pub(super) fn new(rng: &Rng) -> Self {
        Self(Pool::new(NAME, CLIENTS * AT_ONCE, rng))
    }
}

impl Workload for Steady {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "while a majority is connected, each of its nodes accepts every login in time"
    }

    fn users(&self) -> String {
        self.0.rows()
    }

    fn clients(&self) -> usize {
        CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut party = Party::with_retry(stage, NAME, number, RETRY)?;
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), GAP, &[(1, ())]);
        let users = (0..AT_ONCE).map(|_| self.0.take()).collect::<Result<Vec<_>>>()?;
        let host = number % stage.db.size();
        let (mut counter, mut is_answered) = (0, false);
        while generator.draw().is_some() {
            // As a load balancer does, it leaves a node alone that has failed, until that is ready.
            if !is_answered && stage.db.ready(host).is_err() {
                continue;
            }
            let keys: Vec<_> =
                users.iter().map(|user| format!("{NAME}/{}/{counter}", user.name)).collect();
            let racers = users.iter().zip(&keys).map(|(user, key)| {
                let passcode = user.key.passcode(counter);
                let flight = party.flight(&Question::of(&user.name, &passcode), vec![host]);
                Racer { f: "consume", key, value: Value::Null, flight }
            });
            let racers = racers.collect();
            is_answered = party.race(racers)?.iter().all(Option::is_some);
            counter += 1;
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        logins("steady/", Checker::Consume { budget: 1 })
    }
}
