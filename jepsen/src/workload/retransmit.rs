//! All nodes get copies of one request at the same time, and one node gets another copy much later.
//! The request has one verdict, even if the leader has changed.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use anyhow::Result;

use super::actor::client::{Party, Racer};
use super::actor::users::Pool;
use super::{Stage, Workload, logins};
use crate::checker::{Check, Checker};
use crate::client::radius::{Flight, Question, Reply, Request};
use crate::generator::Generator;
use crate::rng::Rng;

pub(super) const NAME: &str = "retransmit";
const CLIENTS: usize = 2;
const GAP: Duration = Duration::from_millis(30);
/// Copies for a node that does not answer.
const COPIES: usize = 3;
/// The longest time between the first copy and a late one. The cluster remembers an answer for a
/// minute of its own time, and wrong clocks may have moved that time ahead.
const LATE_MAX: Duration = Duration::from_secs(30);
/// Number of passcodes of one token. Then the next token follows.
const COUNTERS_MAX: u64 = 60;

/// The workload of this module.
pub(super) struct Retransmit(Pool);

#[derive(Clone, Copy)]
enum Act {
    Now,
    Late,
}

/// A request that was sent before.
struct Answered {
    at: Instant,
    key: String,
    request: Request,
}

impl Retransmit {
    pub(super) fn new(rng: &Rng) -> Self {
        Self(Pool::new(NAME, 500, rng))
    }
}

impl Workload for Retransmit {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a request that is sent again has the same verdict, at every node"
    }

    fn users(&self) -> String {
        self.0.rows()
    }

    fn clients(&self) -> usize {
        CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut party = Party::new(stage, NAME, number)?;
        let mix = [(3, Act::Now), (1, Act::Late)];
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), GAP, &mix);
        let mut user = self.0.take()?;
        let mut counter = 0;
        let mut answered = VecDeque::new();
        while let Some(act) = generator.draw() {
            if matches!(act, Act::Late) {
                answered.retain(|first: &Answered| first.at.elapsed() < LATE_MAX);
                if let Some(first) = answered.pop_front() {
                    let host = party.rng.below(stage.db.size());
                    let late = Racer::copies(&first.key, &first.request, host, COPIES);
                    party.race(vec![late])?;
                    answered.push_back(first);
                }
                continue;
            }
            let key = format!("{NAME}/{}/{counter}", user.name);
            let passcode = user.key.passcode(counter);
            let question = Question::of(&user.name, &passcode);
            let Flight { request, route } = party.flight_anywhere(&question);
            let copies = |&host| Racer::copies(&key, &request, host, COPIES);
            let racers = route.iter().map(copies).collect();
            let at = Instant::now();
            let accepted = party.race(racers)?.contains(&Some(Reply::Accept));
            answered.push_back(Answered { at, key, request });
            counter += 1;
            if !accepted || counter == COUNTERS_MAX {
                (user, counter) = (self.0.take()?, 0);
            }
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        logins("retransmit/", Checker::Verdicts)
    }
}
