//! One node issues a challenge, and several others get an answer to it at the same time. Only one
//! answer is accepted.
//!
//! Each answer has another valid passcode, so that the challenge is used up, and not a passcode.
//! The node that has issued the challenge may be dead by then.

use std::time::Duration;

use anyhow::Result;

use super::actor::client::Party;
use super::actor::users::Pool;
use super::{Stage, Workload, logins};
use crate::checker::{Check, Checker};
use crate::client::radius::Reply;
use crate::generator::Generator;
use crate::rng::Rng;

pub(super) const NAME: &str = "challenge";
const CLIENTS: usize = 2;
const GAP: Duration = Duration::from_millis(20);
const ANSWERS: u64 = 3;
/// Number of challenges for one user. Then the next user follows.
const CHALLENGES_MAX: u64 = 30;

/// The workload of this module.
pub(super) struct Challenge(Pool);

impl Challenge {
    pub(super) fn new(rng: &Rng) -> Self {
        Self(Pool::new(NAME, 1_500, rng))
    }
}

impl Workload for Challenge {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a challenge is answered at any node, once"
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
        let mut challenges = 0;
        while generator.draw().is_some() {
            let key = format!("{NAME}/{}/{challenges}", user.name);
            let Some(challenge) = party.begin_login(&key, &user.name, 1)? else { continue };
            let first = challenges * ANSWERS;
            let counters = first..first + ANSWERS;
            let passcodes: Vec<_> = counters.map(|counter| user.key.passcode(counter)).collect();
            let replies = party.end_login(&key, &user.name, &challenge, &passcodes)?;
            challenges += 1;
            if !replies.contains(&Some(Reply::Accept)) || challenges == CHALLENGES_MAX {
                (user, challenges) = (self.0.take()?, 0);
            }
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        logins("challenge/", Checker::Consume { budget: 1 })
    }
}
