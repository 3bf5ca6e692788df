//! A NAS that has heard nothing asks other nodes by new requests, each with an authenticator of its own, for the same session: that is one
//! login. Somebody who has seen the passcode types it at the same moment, for a session of his own.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use anyhow::Result;
use serde_json::json;

use super::actor::client::{Party, Racer};
use super::actor::users::Pool;
use super::{Stage, Workload, logins};
use crate::checker::{Check, Checker};
use crate::client::radius::{Question, Reply};
use crate::db::HOTP_LOOK_AHEAD;
use crate::generator::Generator;
use crate::rng::Rng;

pub(super) const NAME: &str = "again";
const CLIENTS: usize = 2;
const GAP: Duration = Duration::from_millis(30);
/// The session of each request that races.
const SESSIONS: [u64; 4] = [1, 1, 2, 2];
/// How long after the first request another is made. A login is known for a minute of the cluster's time, which wrong clocks may have run
/// ahead.
const LATE_MAX: Duration = Duration::from_secs(30);
/// Passcodes of one token before the next one's turn. A node recognises only this many as used. Replays
/// of older ones would count as incorrect passcodes, and lock the user.
const COUNTERS_MAX: u64 = HOTP_LOOK_AHEAD;

/// See the module.
pub(super) struct Again(Pool);

#[derive(Clone, Copy)]
enum Act {
    Now,
    Late,
}

/// A passcode that was typed before.
struct Typed {
    at: Instant,
    user: String,
    passcode: String,
    key: String,
}

impl Again {
    pub(super) fn new(rng: &Rng) -> Self {
        Self(Pool::new(NAME, 500, rng))
    }
}

/// Types a passcode for all `sessions` at once, each at another node.
fn log_in(party: &mut Party<'_>, typed: &Typed, sessions: &[u64]) -> Result<Vec<Option<Reply>>> {
    let Typed { user, passcode, key, .. } = typed;
    let routes = party.routes(sessions.len());
    let racers = routes.into_iter().zip(sessions).map(|(route, session)| {
        let id = format!("{key}/{session}");
        let question = Question { session: Some(&id), ..Question::of(user, passcode) };
        let flight = party.flight(&question, route);
        Racer { f: "login", key, value: json!({ "session": session }), flight }
    });
    let racers = racers.collect();
    party.race(racers)
}

impl Workload for Again {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "new requests of one login have one answer, and its passcode lets in nobody else"
    }

    fn users(&self) -> String {
        self.0.rows()
    }

    fn clients(&self) -> usize {
        CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut party = Party::new(stage, NAME, number)?;
        let mix = [(3, Act::Now), (2, Act::Late)];
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), GAP, &mix);
        let mut user = self.0.take()?;
        let mut counter = 0;
        let mut before = VecDeque::new();
        while let Some(act) = generator.draw() {
            if matches!(act, Act::Late) {
                before.retain(|typed: &Typed| typed.at.elapsed() < LATE_MAX);
                if let Some(typed) = before.pop_front() {
                    log_in(&mut party, &typed, &[1, 2])?;
                    before.push_back(typed);
                }
                continue;
            }
            let typed = Typed {
                at: Instant::now(),
                user: user.name.clone(),
                passcode: user.key.passcode(counter),
                key: format!("{NAME}/{}/{counter}", user.name),
            };
            let accepted = log_in(&mut party, &typed, &SESSIONS)?.contains(&Some(Reply::Accept));
            before.push_back(typed);
            counter += 1;
            if !accepted || counter == COUNTERS_MAX {
                (user, counter) = (self.0.take()?, 0);
            }
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        logins("again/", Checker::Login)
    }
}
