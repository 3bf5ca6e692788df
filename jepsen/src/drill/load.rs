//! The clients of a drill: users who sign in with HOTP tokens, and an administrator who adds users.
//!
//! Each sign-in and each change has a number by which a restored cluster shows whether it has it.

use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use serde_json::{Value, json};

use crate::checker::loss::{CHANGE, CHANGES_READ, NEXT_SIGN_IN, SIGN_IN, SIGN_INS_READ};
use crate::client::radius::{Question, Reply};
use crate::db::HOTP_LOOK_AHEAD;
use crate::generator::{Generator, Phase};
use crate::workload::actor::client::{Operator, Party, Racer};
use crate::workload::actor::users::Pool;
use crate::workload::{COLUMNS, Stage};

/// The prefix of the keys of sign-ins.
pub(super) const USERS: &str = "drill/";
/// So many that no token is used more often than its look-ahead in the seconds that may be lost.
const USER_COUNT: usize = 120;
const CLIENTS: usize = 4;
const SIGN_IN_GAP: Duration = Duration::from_millis(8);
const CHANGE_GAP: Duration = Duration::from_millis(200);
/// The prefix of the names of the users that the changes add.
const ADDED: &str = "added-";

/// The users, and what their tokens have shown.
pub(super) struct Load {
    pool: Pool,
    tokens: Vec<Token>,
    numbers: AtomicU64,
}

/// What the clients do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mix {
    SignIns,
    SignInsAndChanges,
}

/// Only one client at a time uses a token.
#[derive(Default)]
struct Token {
    next: AtomicU64,
    last_accepted: AtomicU64,
}

impl Load {
    /// Adds the users to a running cluster.
    pub(super) fn new(stage: &Stage<'_>) -> Result<Self> {
        let pool = Pool::new("drill", USER_COUNT, &stage.rng);
        stage.db.import(&format!("{COLUMNS}{}", pool.rows()))?;
        let tokens = (0..USER_COUNT).map(|_| Token::default()).collect();
        Ok(Self { pool, tokens, numbers: AtomicU64::new(0) })
    }

    /// Runs the clients while `work` runs.
    pub(super) fn during<T>(
        &self,
        stage: &Stage<'_>,
        mix: Mix,
        work: impl FnOnce() -> Result<T>,
    ) -> Result<T> {
        let phase = Phase::new();
        let rng = stage.rng.fork(&self.next_number().to_string());
        let stage = &Stage { db: stage.db, recorder: stage.recorder, phase: &phase, rng };
        thread::scope(|scope| {
            let mut clients: Vec<_> = (0..CLIENTS)
                .map(|client| scope.spawn(move || self.keep_signing_in(stage, client)))
                .collect();
            if mix == Mix::SignInsAndChanges {
                clients.push(scope.spawn(|| self.keep_changing(stage)));
            }
            let done = work();
            phase.end();
            for client in clients {
                client.join().map_err(|_| anyhow!("a client panicked"))??;
            }
            done
        })
    }

    /// Each user tries the passcode that was accepted last.
    pub(super) fn replay(&self, stage: &Stage<'_>) -> Result<()> {
        let mut party = self.party(stage)?;
        for (place, token) in self.tokens.iter().enumerate() {
            let counter = token.last_accepted.load(Ordering::Relaxed);
            self.send(&mut party, "replay", place, counter)?;
        }
        Ok(())
    }

    /// Each user signs in with a passcode beyond those that a restore has skipped.
    pub(super) fn resume(&self, stage: &Stage<'_>) -> Result<()> {
        let mut party = self.party(stage)?;
        for (place, token) in self.tokens.iter().enumerate() {
            token.next.fetch_add(HOTP_LOOK_AHEAD, Ordering::Relaxed);
            self.sign_in(&mut party, NEXT_SIGN_IN, place)?;
        }
        Ok(())
    }

    /// Reads which sign-ins and changes the node on `host` has.
    pub(super) fn read(stage: &Stage<'_>, host: usize) -> Result<()> {
        let mut operator = Operator::new(stage);
        let sign_ins = ["sign-ins", "--since", "1d", "--accepted"];
        operator
            .read_at_last(SIGN_INS_READ, "", host, &sign_ins, |list| numbers(list, "remote", ""))?;
        let users = ["user", "list", "--search", ADDED];
        operator
            .read_at_last(CHANGES_READ, "", host, &users, |list| numbers(list, "username", ADDED))
    }

    /// A client with random numbers of its own, so that no request repeats an earlier one.
    fn party<'a>(&self, stage: &'a Stage<'a>) -> Result<Party<'a>> {
        Party::new(stage, USERS, usize::try_from(self.next_number())?)
    }

    fn keep_signing_in(&self, stage: &Stage<'_>, client: usize) -> Result<()> {
        let mut party = self.party(stage)?;
        let pauses = party.rng.fork("pauses");
        let mut generator = Generator::new(stage.phase, pauses, SIGN_IN_GAP, &[(1, ())]);
        for place in (client..USER_COUNT).step_by(CLIENTS).cycle() {
            if generator.draw().is_none() {
                break;
            }
            self.sign_in(&mut party, SIGN_IN, place)?;
        }
        Ok(())
    }

    fn keep_changing(&self, stage: &Stage<'_>) -> Result<()> {
        let mut operator = Operator::new(stage);
        let pauses = stage.rng.fork("changes");
        let mut generator = Generator::new(stage.phase, pauses, CHANGE_GAP, &[(1, ())]);
        while generator.draw().is_some() {
            let number = self.next_number();
            let host = generator.rng().below(stage.db.size());
            let user = format!("{ADDED}{number}");
            let value = json!({ "number": number });
            operator.change(CHANGE, ADDED, value, host, &["user", "add", &user])?;
        }
        Ok(())
    }

    fn sign_in(&self, party: &mut Party<'_>, f: &str, place: usize) -> Result<()> {
        let token = self.tokens.get(place).context("a token")?;
        let counter = token.next.fetch_add(1, Ordering::Relaxed);
        if self.send(party, f, place, counter)? == Some(Reply::Accept) {
            token.last_accepted.store(counter, Ordering::Relaxed);
        }
        Ok(())
    }

    fn send(
        &self,
        party: &mut Party<'_>,
        f: &str,
        place: usize,
        counter: u64,
    ) -> Result<Option<Reply>> {
        let user = self.pool.at(place)?;
        let number = self.next_number();
        let station = number.to_string();
        let passcode = user.key.passcode(counter);
        let question = Question { station: Some(&station), ..Question::of(&user.name, &passcode) };
        let flight = party.flight_anywhere(&question);
        let key = format!("{USERS}{}", user.name);
        let value = json!({ "counter": counter, "number": number });
        Ok(party.race(vec![Racer { f, key: &key, value, flight }])?.pop().flatten())
    }

    fn next_number(&self) -> u64 {
        self.numbers.fetch_add(1, Ordering::Relaxed)
    }
}

/// The number that follows `prefix` in `field` of each row. `None` if a row has none.
fn numbers(list: &Value, field: &str, prefix: &str) -> Option<Value> {
    let number = |row: &Value| row.get(field)?.as_str()?.strip_prefix(prefix)?.parse::<u64>().ok();
    let numbers: Option<Vec<u64>> = list.as_array()?.iter().map(number).collect();
    Some(json!(numbers?))
}
