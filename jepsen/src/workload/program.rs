//! Logins that a program asks for over the API. It begins a login at one node, and the user approves
//! or declines it in the app at another, or does both at two nodes at the same time. Meanwhile the
//! program waits for the result at one more. Then it asks every node, and all must tell the same
//! result, also at the end of the run.
//!
//! After each login the program begins another one for the same user, which nobody approves. So an
//! approval that lets in a second time is found. Some users type a passcode instead, in the program
//! and at a NAS at the same moment.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use serde_json::{Value, json};

use super::actor::client::{Client, Operator, Party, Racer};
use super::actor::phone::{Act, Owner};
use super::actor::users::{Pool, User};
use super::{Stage, Workload, logins};
use crate::checker::{Check, Checker};
use crate::client::program::{Program, Said};
use crate::client::radius::Question;
use crate::generator::Generator;
use crate::history::{Event, Kind};
use crate::rng::Rng;
use crate::wait;

pub(super) const NAME: &str = "program";
const CLIENTS: usize = 3;
const GAP: Duration = Duration::from_millis(100);
/// What users type to be asked in the app, although they have a token, too.
const BY_APP: &str = "app";
/// How long a node waits for the user before it answers that the login is still open.
const WAIT: Duration = Duration::from_secs(2);
/// How many of the latest logins are read once more at the end, at each node.
const READ_MAX: usize = 50;
/// How long a healthy cluster may take to tell a result.
const ANSWERING: Duration = Duration::from_secs(10);

/// The workload of this module.
pub(super) struct Programs {
    pool: Pool,
    /// The logins that wait or waited for their user.
    begun: Mutex<Vec<Login>>,
}

/// A login that the program has begun.
#[derive(Clone)]
struct Login {
    key: String,
    id: String,
    number: String,
}

impl Programs {
    pub(super) fn new(rng: &Rng) -> Self {
        Self { pool: Pool::new(NAME, 1_500, rng), begun: Mutex::default() }
    }

    fn begun(&self) -> MutexGuard<'_, Vec<Login>> {
        self.begun.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Has `user` asked in the app. The request goes to one node after the other until one answers.
    fn begin(
        &self,
        stage: &Stage<'_>,
        key: &str,
        user: &User,
        route: &[usize],
    ) -> Result<Option<Login>> {
        for &host in route {
            let said = ask(stage, "begin", key, host, |node| node.begin(key, &user.name, BY_APP))?;
            let Some(said) = said else { continue };
            let id = said.get("id").and_then(Value::as_str);
            let login = id.zip(said.get("number")).map(|(id, number)| {
                let (key, id, number) = (key.to_owned(), id.to_owned(), number.to_string());
                Login { key, id, number }
            });
            self.begun().extend(login.clone());
            return Ok(login);
        }
        Ok(None)
    }

    /// Goes through one login that the user answers by `act`.
    fn approve(
        &self,
        stage: &Stage<'_>,
        operator: &mut Operator<'_>,
        user: &User,
        act: Act,
        route: &[usize],
    ) -> Result<()> {
        let key = format!("{NAME}/{}", user.name);
        let others = || route.iter().copied().cycle().skip(1);
        let (here, there) = others().zip(others().skip(1)).next().context("a node")?;
        let phone = Owner::enrol(stage, operator, &key, &user.name, here)?;
        let Some(phone) = phone else { return Ok(()) };
        let Some(login) = self.begin(stage, &key, user, route)? else { return Ok(()) };
        thread::scope(|scope| {
            let answered = scope.spawn(|| phone.answer(act, Some(&login.number), [here, there]));
            for host in others().skip(2).take(route.len()) {
                let said = login.read(stage, "read", host, WAIT)?;
                if said.is_some_and(|said| said.get("attempt").is_some()) {
                    break;
                }
            }
            answered.join().map_err(|_| anyhow!("a thread panicked"))?
        })?;
        for &host in route {
            login.read(stage, "read", host, Duration::ZERO)?;
        }
        // The same request once more is the same login. Another one is not.
        ask(stage, "begin", &key, there, |node| node.begin(&key, &user.name, BY_APP))?;
        self.begin(stage, &format!("{key}/unapproved"), user, route)?;
        Ok(())
    }
}

impl Login {
    /// Asks a node how the login stands.
    fn read(
        &self,
        stage: &Stage<'_>,
        f: &str,
        host: usize,
        wait: Duration,
    ) -> Result<Option<Value>> {
        ask(stage, f, &self.key, host, |node| node.read(&self.id, wait))
    }
}

impl Workload for Programs {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a login over the API has one result, which every node tells a program"
    }

    fn users(&self) -> String {
        self.pool.rows()
    }

    fn clients(&self) -> usize {
        CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut party = Party::new(stage, NAME, number)?;
        let mut operator = Operator::new(stage);
        let mix = [
            (1, Some(Act::Approve)),
            (1, Some(Act::Decline)),
            (2, Some(Act::Both)),
            // The user types a passcode.
            (4, None),
        ];
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), GAP, &mix);
        while let Some(act) = generator.draw() {
            let (user, route) = (self.pool.take()?, party.route());
            match act {
                Some(act) => self.approve(stage, &mut operator, user, act, &route)?,
                None => type_passcode(stage, &mut party, user, &route)?,
            }
        }
        Ok(())
    }

    fn final_reads(&self, stage: &Stage<'_>) -> Result<()> {
        let begun = std::mem::take(&mut *self.begun());
        for login in begun.into_iter().rev().take(READ_MAX) {
            for host in 0..stage.db.size() {
                wait::until(ANSWERING, || {
                    let said = login.read(stage, "final", host, Duration::ZERO)?;
                    said.with_context(|| format!("{} does not answer", stage.db.name(host)))
                })?;
            }
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        let mut checks = logins("program/", Checker::Consume { budget: 1 });
        checks.push(Check::new("program/", Checker::Program));
        checks
    }
}

/// Types the same passcode in the program and at a NAS, which ask different nodes.
fn type_passcode(
    stage: &Stage<'_>,
    party: &mut Party<'_>,
    user: &User,
    route: &[usize],
) -> Result<()> {
    let (key, passcode) = (format!("{NAME}/{}/0", user.name), user.key.passcode(0));
    let &host = route.last().context("a node")?;
    let flight = party.flight(&Question::of(&user.name, &passcode), route.to_vec());
    let racer = Racer { f: "consume", key: &key, value: Value::Null, flight };
    thread::scope(|scope| {
        let typed = scope.spawn(|| {
            ask(stage, "consume", &key, host, |node| {
                let said = node.begin(&key, &user.name, &passcode)?;
                Ok(said.map(|said| json!({ "verdict": verdict(&said) })))
            })
        });
        party.race(vec![racer])?;
        typed.join().map_err(|_| anyhow!("a thread panicked"))?
    })?;
    Ok(())
}

/// Returns the status in the words of RADIUS.
fn verdict(said: &Value) -> &str {
    match said.get("status").and_then(Value::as_str) {
        Some("accepted") => "accept",
        Some("refused") => "reject",
        other => other.unwrap_or_default(),
    }
}

/// Asks a node about a login, and records what it says. A read that failed changes nothing, but any
/// other request may have been carried out.
fn ask(
    stage: &Stage<'_>,
    f: &str,
    key: &str,
    host: usize,
    question: impl FnOnce(&Program) -> Result<Said>,
) -> Result<Option<Value>> {
    let mut client = Client::new(stage.recorder);
    let begun = client.begin(f, key, Value::Null, stage.db.name(host), "https");
    let said = question(&stage.db.program(host)?)?;
    let unknown = if ["read", "final"].contains(&f) { Kind::Fail } else { Kind::Info };
    client.end(match &said {
        Ok(value) => Event { value: value.clone(), ..begun.completed(Kind::Ok) },
        Err(error) => Event { error: Some(error.clone()), ..begun.completed(unknown) },
    });
    Ok(said.ok())
}
