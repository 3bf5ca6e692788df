//! The record of attempts is one list with one order. It contains every decision once.
//!
//! Each login has its own Calling-Station-Id, which the record contains. So a decision appends this
//! value to the user's list, and the command line of any node reads the list.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use super::actor::client::{Operator, Party, Racer};
use super::actor::users::Pool;
use super::{Stage, Workload};
use crate::checker::{Check, Checker};
use crate::client::radius::Question;
use crate::generator::Generator;
use crate::rng::Rng;

pub(super) const NAME: &str = "attempts";
/// The `reason_code`s of sign-ins that ended without a decision.
const INCOMPLETE: [&str; 4] =
    ["prompt_unanswered", "directory_unavailable", "cluster_unavailable", "server_error"];
const WRITERS: usize = 2;
const READERS: usize = 2;
const APPEND_GAP: Duration = Duration::from_millis(12);
const READ_GAP: Duration = Duration::from_millis(250);
/// Number of logins of one user. Then all clients go on with the next user together.
const LOGINS_MAX: u64 = 250;

/// The workload of this module.
pub(super) struct Attempts {
    pool: Pool,
    logins: AtomicU64,
}

impl Attempts {
    pub(super) fn new(rng: &Rng) -> Self {
        Self { pool: Pool::new(NAME, 500, rng), logins: AtomicU64::new(0) }
    }

    fn append(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut party = Party::new(stage, NAME, number)?;
        let acts = party.rng.fork("acts");
        let mut generator = Generator::new(stage.phase, acts, APPEND_GAP, &[(1, ())]);
        while generator.draw().is_some() {
            let login = self.logins.fetch_add(1, Ordering::Relaxed);
            let user = self.pool.at(usize::try_from(login / LOGINS_MAX)?)?;
            let (key, place) = (format!("{NAME}/{}", user.name), login.to_string());
            // The passcode may be unused or used already. Both lead to a decision, and only
            // decisions are in the record.
            let passcode = user.key.passcode(login % LOGINS_MAX);
            let question =
                Question { station: Some(&place), ..Question::of(&user.name, &passcode) };
            let flight = party.flight_anywhere(&question);
            party.race(vec![Racer { f: "append", key: &key, value: json!(login), flight }])?;
        }
        Ok(())
    }

    fn read(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut operator = Operator::new(stage);
        let rng = stage.rng_of(NAME, number);
        let mut generator = Generator::new(stage.phase, rng, READ_GAP, &[(3, 0), (1, 1)]);
        while let Some(back) = generator.draw() {
            let login = self.logins.load(Ordering::Relaxed);
            let turn = (login / LOGINS_MAX).saturating_sub(back);
            let user = self.pool.at(usize::try_from(turn)?)?;
            let host = generator.rng().below(stage.db.size());
            read_places(&mut operator, "read", NAME, &user.name, host)?;
        }
        Ok(())
    }
}

impl Workload for Attempts {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "every decision is recorded once, in the same order at every node"
    }

    fn users(&self) -> String {
        self.pool.rows()
    }

    fn clients(&self) -> usize {
        WRITERS + READERS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        if number < WRITERS { self.append(stage, number) } else { self.read(stage, number) }
    }

    fn final_reads(&self, stage: &Stage<'_>) -> Result<()> {
        let mut operator = Operator::new(stage);
        let turns = usize::try_from(self.logins.load(Ordering::Relaxed).div_ceil(LOGINS_MAX))?;
        for turn in 0..turns {
            for host in 0..stage.db.size() {
                last_places(&mut operator, "read", NAME, &self.pool.at(turn)?.name, host)?;
            }
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        vec![Check::new("attempts/", Checker::Append)]
    }
}

/// Reads the Calling-Station-Ids of a user's attempts, in the order of the record.
pub(super) fn read_places(
    operator: &mut Operator<'_>,
    f: &str,
    workload: &str,
    user: &str,
    host: usize,
) -> Result<()> {
    let value = |attempts: &Value| Some((places(attempts)?, ()));
    operator.read(f, &format!("{workload}/{user}"), host, &listing(user), value).map(drop)
}

/// The same for a healthy cluster, which must answer.
pub(super) fn last_places(
    operator: &mut Operator<'_>,
    f: &str,
    workload: &str,
    user: &str,
    host: usize,
) -> Result<()> {
    operator.read_at_last(f, &format!("{workload}/{user}"), host, &listing(user), places)
}

/// Returns the command that lists a user's attempts.
fn listing(user: &str) -> [&str; 5] {
    ["sign-ins", "--user", user, "--limit", "1000"]
}

fn places(attempts: &Value) -> Option<Value> {
    let place = |attempt: &Value| attempt.get("remote")?.as_str()?.parse::<u64>().ok();
    let decisions = attempts.as_array()?.iter().filter(|attempt| is_decision(attempt));
    let places: Option<Vec<u64>> = decisions.map(place).collect();
    Some(json!(places?))
}

/// The record also has the sign-ins that ended without a decision. Nodes add them later, if they can.
pub(super) fn is_decision(attempt: &Value) -> bool {
    let code = attempt.get("reason_code").and_then(Value::as_str);
    !code.is_some_and(|code| INCOMPLETE.contains(&code))
}
