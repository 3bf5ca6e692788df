//! Logins with an app. All nodes get the request for a login at the same time, but the user's phone
//! is woken only once. The user approves at one node, declines at another, or does both at the same
//! time, and then several nodes get the next request of the login. One approval allows one login.
//! If the user has declined, no node accepts the login, and no node accepts another answer.
//!
//! The harness is the push service. Each user logs in only once, so that a second push to the same
//! phone is an anomaly, and because a declined login counts like a wrong passcode.

use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::json;

use super::actor::client::{Client, Operator, Party};
use super::actor::phone::{Act, Owner};
use super::actor::provider::Provider;
use super::actor::users::Pool;
use super::{Stage, Workload};
use crate::checker::{Check, Checker};
use crate::generator::Generator;
use crate::history::Kind;
use crate::rng::Rng;

pub(super) const NAME: &str = "app";
const CLIENTS: usize = 2;
const GAP: Duration = Duration::from_millis(100);
const ANSWERS: usize = 3;
/// The arguments that add the harness as a push service.
const PROVIDER: [&str; 4] = ["webpush", "browsers", "--contact", "mailto:jepsen@example.org"];

/// The workload of this module.
pub(super) struct App {
    pool: Pool,
    provider: Provider,
}

impl App {
    pub(super) fn new(rng: &Rng) -> Self {
        Self { pool: Pool::new(NAME, 1_500, rng), provider: Provider::of_pushes() }
    }
}

impl Workload for App {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a login wakes a phone once, and an approval there lets in once, unless taken back"
    }

    fn users(&self) -> String {
        self.pool.rows()
    }

    fn prepare(&self, stage: &Stage<'_>) -> Result<()> {
        self.provider.serve(stage, &PROVIDER).map(drop)
    }

    fn clients(&self) -> usize {
        CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let service = self.provider.serve(stage, &PROVIDER)?;
        let mut party = Party::new(stage, NAME, number)?;
        let mut operator = Operator::new(stage);
        let mix = [(1, Act::Approve), (1, Act::Decline), (2, Act::Both)];
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), GAP, &mix);
        while let Some(act) = generator.draw() {
            let user = &self.pool.take()?.name;
            let key = format!("{NAME}/{user}");
            let route = party.route();
            let (&here, &there) = route.first().zip(route.last()).context("a node")?;
            let phone = Owner::enrol(stage, &mut operator, &key, user, here)?;
            let Some(phone) = phone else { continue };
            phone.subscribe(here, &format!("{service}/{user}"))?;
            let begun = party.begin_login(&key, user, stage.db.size())?;
            let Some(challenge) = begun else { continue };
            let Some(number) = number_in(&challenge.prompt) else { continue };
            let (approved, declined) = phone.answer(act, Some(number), [here, there])?;
            let answer = match (approved, declined) {
                (_, Kind::Ok) => "declined",
                // `Info`: it is unknown whether a node got the approval. If none did, the login
                // waits, and no node accepts it.
                (Kind::Ok | Kind::Info, Kind::Fail) => "approved",
                // It is unknown whether the user has declined, or there is no answer at all.
                _ => continue,
            };
            let key = format!("{NAME}/{answer}/{user}");
            if declined == Kind::Ok && phone.approve_late(number, here)? == Kind::Ok {
                // The first answer counts. If a node accepts a second one, that is an anomaly, even
                // if the login is refused.
                let accepted = json!({ "verdict": "accept" });
                Client::new(stage.recorder).happened("consume", &key, accepted);
            }
            party.end_login(&key, user, &challenge, &vec![String::new(); ANSWERS])?;
        }
        Ok(())
    }

    fn final_reads(&self, stage: &Stage<'_>) -> Result<()> {
        self.provider.write_down(stage, NAME);
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        vec![
            Check::new("app/", Checker::Answers),
            Check::new("app/approved/", Checker::Consume { budget: 1 }),
            Check::new("app/declined/", Checker::Consume { budget: 0 }),
            Check::new("app/sent/", Checker::Consume { budget: 1 }),
        ]
    }
}

/// Returns the number that the login shows.
pub(super) fn number_in(prompt: &str) -> Option<&str> {
    prompt.split(|letter: char| !letter.is_ascii_digit()).find(|digits| !digits.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_number_is_found_where_one_is_shown() {
        let prompt = "Approve in your app with 42, then press Enter. Or type a passcode: ";
        assert_eq!(number_in(prompt), Some("42"));
        assert_eq!(number_in("Enter your passcode: "), None);
    }
}
