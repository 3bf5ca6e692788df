//! Several nodes get the same passcode at the same moment, some in LDAP binds and some over RADIUS.
//! Only one login is accepted. A connection whose bind was refused has no rights, although the
//! directory has accepted its password.
//!
//! A key of the history is one counter of a token.

use std::thread;
use std::time::Duration;

use anyhow::{Result, anyhow};
use serde_json::Value;

use super::actor::application::Application;
use super::actor::client::{Party, Racer};
use super::actor::users::{Pool, User};
use super::{Stage, Workload};
use crate::checker::{Check, Checker};
use crate::client::radius::{Question, Reply};
use crate::db::Directory;
use crate::generator::Generator;
use crate::rng::Rng;

pub(super) const NAME: &str = "ldap";
const CLIENTS: usize = 3;
const GAP: Duration = Duration::from_millis(20);
/// How long the application waits for the answer to a bind.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Number of counters of one token. Then the next token follows.
const COUNTERS_MAX: u64 = 40;
/// A bind takes longer than a RADIUS login, because the node asks the directory first. So it gets a
/// head start, which changes by one step after each race, in favour of the protocol that has lost.
const HEAD_START_STEP: Duration = Duration::from_millis(2);
const HEAD_START_MAX: Duration = Duration::from_millis(200);

/// The workload of this module.
pub(super) struct Ldap(Pool);

/// The protocol by which a passcode was accepted.
enum Winner {
    Ldap,
    Radius,
}

impl Ldap {
    pub(super) fn new(rng: &Rng) -> Self {
        Self(Pool::new(NAME, 1_500, rng))
    }
}

impl Workload for Ldap {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a passcode that races over LDAP and RADIUS is accepted once"
    }

    fn users(&self) -> String {
        self.0.rows()
    }

    fn directory_users(&self) -> Vec<&str> {
        self.0.names()
    }

    fn clients(&self) -> usize {
        CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut party = Party::new(stage, NAME, number)?;
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), GAP, &[(1, ())]);
        let (mut user, mut counter) = (self.0.take()?, 0);
        let mut head_start = Duration::ZERO;
        while generator.draw().is_some() {
            let winner = race(stage, &mut party, (user, counter), head_start)?;
            head_start = match winner {
                Some(Winner::Ldap) => head_start.saturating_sub(HEAD_START_STEP),
                Some(Winner::Radius) => HEAD_START_MAX.min(head_start + HEAD_START_STEP),
                None => head_start,
            };
            counter += 1;
            // If no request has won the race, one may still win later. This cannot affect other
            // races if the token is not used again.
            if winner.is_none() || counter == COUNTERS_MAX {
                (user, counter) = (self.0.take()?, 0);
            }
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        vec![
            Check::new("ldap/", Checker::Answers),
            Check::new("ldap/passcode/", Checker::Consume { budget: 1 }),
            Check::new("ldap/refused/", Checker::Consume { budget: 0 }),
        ]
    }
}

/// Sends one passcode in one or two binds, and in one or two RADIUS requests, each to another node.
fn race(
    stage: &Stage<'_>,
    party: &mut Party<'_>,
    (user, counter): (&User, u64),
    head_start: Duration,
) -> Result<Option<Winner>> {
    let [key, refused] =
        ["passcode", "refused"].map(|part| format!("{NAME}/{part}/{}/{counter}", user.name));
    let passcode = user.key.passcode(counter);
    let password = format!("{},{passcode}", Directory::password(&user.name));
    let (binds, requests) = (1 + party.rng.below(2), 1 + party.rng.below(2));
    let mut routes = party.routes(requests + binds);
    let hosts: Vec<usize> =
        routes.drain(requests..).filter_map(|route| route.first().copied()).collect();
    let applications = Application::connect(stage, &hosts, TIMEOUT)?;
    let racers = routes.into_iter().map(|route| {
        let flight = party.flight(&Question::of(&user.name, &passcode), route);
        Racer { f: "consume", key: &key, value: Value::Null, flight }
    });
    let racers = racers.collect();
    let bind = |mut application: Application<'_>| {
        let is_accepted = application.bind("consume", &key, &user.name, &password);
        if is_accepted == Some(false) {
            application.try_rights(&refused);
        }
        is_accepted == Some(true)
    };
    thread::scope(|scope| {
        let bind = &bind;
        let binds: Vec<_> =
            applications.into_iter().map(|one| scope.spawn(move || bind(one))).collect();
        stage.phase.wait(head_start);
        let mut winner =
            party.race(racers)?.contains(&Some(Reply::Accept)).then_some(Winner::Radius);
        for bind in binds {
            if bind.join().map_err(|_| anyhow!("a thread panicked"))? {
                winner = Some(Winner::Ldap);
            }
        }
        Ok(winner)
    })
}
