//! Logins with a call. All nodes get the request for a login at the same time, and the user
//! approves in a call. The user gets only one call, and the login has only one verdict, which the
//! user also hears.
//!
//! The harness is the provider of the calls, and reports the pressed keys to any node. Each user
//! logs in once, so a second call to the same telephone is an anomaly, even if nodes crash or
//! requests are repeated.

use std::thread;
use std::time::Duration;

use anyhow::{Result, anyhow};
use serde_json::{Value, json};

use super::actor::client::{Client, Operator, Party, Racer};
use super::actor::provider::{Provider, add_phone};
use super::actor::users::{Pool, User};
use super::{Stage, Workload};
use crate::checker::{Check, Checker};
use crate::client::radius::{Flight, Question};
use crate::client::voice;
use crate::db::{APP_URL, SECRET};
use crate::generator::Generator;
use crate::history::{Event, Kind};
use crate::rng::Rng;

pub(super) const NAME: &str = "call";
const CLIENTS: usize = 2;
const GAP: Duration = Duration::from_millis(250);
/// Copies for a node that does not answer. There are many, because people take their time.
const COPIES: usize = 8;
/// The provider's id of each call.
const CALL: (&str, &str) = ("CallSid", "CA0123");
/// The text for a user whose login is accepted.
const LET_IN: &str = "Your sign-in is approved.";

/// The workload of this module.
pub(super) struct Call {
    pool: Pool,
    provider: Provider,
}

impl Call {
    pub(super) fn new(rng: &Rng) -> Self {
        Self { pool: Pool::new(NAME, 1_500, rng), provider: Provider::new("Url") }
    }

    /// Waits for the call, asks a node which keys the user must press, and presses `#`. Reports the
    /// key to one node after the other, until one says that the login is accepted.
    fn pick_up(&self, stage: &Stage<'_>, key: &str, user: &User, route: &[usize]) -> Result<()> {
        let Some(page) = self.provider.sent_to(user) else { return Ok(()) };
        let tell = |host, page: &str, fields: &[(&str, &str)]| {
            let url = page.replace(APP_URL, &stage.db.https(host)?);
            voice::tell(&url, stage.db.certificate(), page, SECRET, fields)
        };
        let mut asked = None;
        for &host in route {
            asked = voice::action(&tell(host, &page, &[CALL])?.stdout).map(str::to_owned);
            if asked.is_some() {
                break;
            }
        }
        let Some(page) = asked else { return Ok(()) };
        let mut client = Client::new(stage.recorder);
        for &host in route {
            let begun = client.begin("request", key, Value::Null, stage.db.name(host), "https");
            let said = tell(host, &page, &[CALL, ("Digits", "#")])?;
            if said.stdout.contains(LET_IN) {
                let value = json!({ "verdict": "accept" });
                client.end(Event { value, ..begun.completed(Kind::Ok) });
                break;
            }
            // This proves nothing: a user who presses again hears that nobody is let in, even if
            // the login was accepted.
            let error = said.error().or(Some(said.stdout));
            client.end(Event { error, ..begun.completed(Kind::Info) });
        }
        Ok(())
    }
}

impl Workload for Call {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a login calls its user once, and has one verdict at every node"
    }

    fn users(&self) -> String {
        self.pool.rows()
    }

    fn prepare(&self, stage: &Stage<'_>) -> Result<()> {
        let secret = stage.db.secret_file();
        let account = ["--account", "jepsen", "--password-file", &secret];
        let arguments = [&["voice", "caller", "--sender", "+442079460999"], &account[..]].concat();
        self.provider.serve(stage, &arguments).map(drop)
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
            if !add_phone(&mut operator, &key, user, host, "call")? {
                continue;
            }
            let Flight { request, route } = party.flight_anywhere(&Question::of(&user.name, ""));
            let copies = |&host| Racer::copies(&key, &request, host, COPIES);
            let racers = route.iter().map(copies).collect();
            thread::scope(|scope| {
                let picked_up = scope.spawn(|| self.pick_up(stage, &key, user, &route));
                party.race(racers)?;
                picked_up.join().unwrap_or_else(|_| Err(anyhow!("a thread panicked")))
            })?;
        }
        Ok(())
    }

    fn final_reads(&self, stage: &Stage<'_>) -> Result<()> {
        self.provider.write_down(stage, NAME);
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        // If a fault keeps the call from the provider, every node asks for a token's passcode. A
        // node that asks for one because it has missed the new phone disagrees with the others.
        vec![
            Check::new("call/", Checker::Verdicts),
            Check::new("call/sent/", Checker::Consume { budget: 1 }),
        ]
    }
}
