//! Logins with a text. All nodes get the request for a login at the same time, but the user gets
//! only one text. Several nodes get the passcode of this text at the same time, and only one login
//! is accepted.
//!
//! The harness is the provider of the texts. Each user logs in once, so a second text to the same
//! telephone is an anomaly, even if nodes crash or requests are repeated.

use std::time::Duration;

use anyhow::Result;

use super::actor::client::{Operator, Party};
use super::actor::provider::{Provider, add_phone};
use super::actor::users::Pool;
use super::{Stage, Workload, logins};
use crate::checker::{Check, Checker};
use crate::generator::Generator;
use crate::rng::Rng;

pub(super) const NAME: &str = "text";
const CLIENTS: usize = 2;
const GAP: Duration = Duration::from_millis(250);
const ANSWERS: usize = 3;
/// The arguments that add the harness as a provider.
const PROVIDER: [&str; 4] = ["http", "carrier", "--form", "To={to}&Body={text}"];

/// The workload of this module.
pub(super) struct Text {
    pool: Pool,
    provider: Provider,
}

impl Text {
    pub(super) fn new(rng: &Rng) -> Self {
        Self { pool: Pool::new(NAME, 1_500, rng), provider: Provider::new("Body") }
    }
}

impl Workload for Text {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a login is texted one passcode, which lets in once"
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
        let mut party = Party::new(stage, NAME, number)?;
        let mut operator = Operator::new(stage);
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), GAP, &[(1, ())]);
        while generator.draw().is_some() {
            let user = self.pool.take()?;
            let key = format!("{NAME}/{}", user.name);
            let host = party.rng.below(stage.db.size());
            if !add_phone(&mut operator, &key, user, host, "text")? {
                continue;
            }
            let begun = party.begin_login(&key, &user.name, stage.db.size())?;
            let Some(challenge) = begun else { continue };
            let Some(text) = self.provider.sent_to(user) else { continue };
            let passcode: String = text.chars().take_while(char::is_ascii_digit).collect();
            party.end_login(&key, &user.name, &challenge, &vec![passcode; ANSWERS])?;
        }
        Ok(())
    }

    fn final_reads(&self, stage: &Stage<'_>) -> Result<()> {
        self.provider.write_down(stage, NAME);
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        logins("text/", Checker::Consume { budget: 1 })
    }
}
