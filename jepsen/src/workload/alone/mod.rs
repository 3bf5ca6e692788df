//! A branch may go on alone. Its deputy and the head office get the same passcodes and approvals at
//! the same moment, whether the branch is cut off or not.
//!
//! Each try has a number of its own as its Calling-Station-Id, by which the record of logins names it.

mod approval;
mod passcode;

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use serde_json::{Value, json};

use super::actor::client::{Client, Operator, Party, Racer};
use super::actor::users::Pool;
use super::attempts::is_decision;
use super::{Stage, Workload};
use crate::branch::SITE;
use crate::checker::{Check, Checker};
use crate::client::radius::Question;
use crate::history::{Event, Kind};
use crate::rng::Rng;
use crate::wait;

/// The name of this workload. A run with it has a branch.
pub const NAME: &str = "alone";
/// A try is given up after four times this. That is longer than the cluster waits for a deputy's note.
const RETRY: Duration = Duration::from_millis(750);
/// How long the deputy may take to take its lease, and to hand in its journal.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Settings that differ from those of other runs, with the reasons.
const SETTINGS: [(&str, &str); 3] = [
    // Most tries are refused, and alone a deputy would lock a user after five.
    ("lockout.passcode_failures", "0"),
    // After a crash of the deputy the odd steps are closed for 80 s, and not for over six minutes.
    ("totp.drift_steps_max", "0"),
    // A login that a fault has left unanswered must end before its user's next one.
    ("app.seconds", "30"),
];

/// The workload of this module.
pub(super) struct Alone {
    tokens: Pool,
    phones: Pool,
    tries: AtomicU64,
    answered: AtomicUsize,
}

impl Alone {
    pub(super) fn new(rng: &Rng) -> Self {
        Self {
            tokens: Pool::new(NAME, passcode::TOKENS, rng),
            phones: Pool::new("alone-app", approval::PHONES, &rng.fork("app")),
            tries: AtomicU64::new(0),
            answered: AtomicUsize::new(0),
        }
    }

    /// Makes a try that goes to one node, once.
    fn racer<'r>(
        &self,
        party: &mut Party<'_>,
        key: &'r str,
        question: &Question<'_>,
        host: usize,
    ) -> Racer<'r> {
        let number = self.tries.fetch_add(1, Ordering::Relaxed);
        let station = number.to_string();
        let flight = party.flight(&Question { station: Some(&station), ..*question }, vec![host]);
        Racer { f: "consume", key, value: json!({ "try": number }), flight }
    }
}

impl Workload for Alone {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a site that is cut off goes on alone, and still no passcode or approval counts twice"
    }

    fn users(&self) -> String {
        self.phones.rows()
    }

    fn prepare(&self, stage: &Stage<'_>) -> Result<()> {
        let admin = stage.db.admin(0)?.without_timeout();
        let order = |arguments: &[&str]| match admin.run(arguments)?.error() {
            None => Ok(()),
            Some(error) => Err(anyhow!("{}: {error}", arguments.join(" "))),
        };
        SETTINGS.iter().try_for_each(|(key, value)| order(&["settings", "set", key, value]))?;
        stage.db.import(&format!("username,totp_key,digits\n{}", self.tokens.rows()))?;
        approval::enrol(stage, &self.phones)?;
        order(&["site", "enable-offline", SITE, "--hours", "8"])?;
        wait::until(TIMEOUT, || {
            ensure!(
                stage.db.deputy(deputy(stage))?.has_lease,
                "the deputy has not taken its lease"
            );
            Ok(())
        })
    }

    fn clients(&self) -> usize {
        approval::CLIENTS + passcode::CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let party = Party::with_retry(stage, NAME, number, RETRY)?;
        match number < approval::CLIENTS {
            true => self.race_approvals(stage, party, number),
            false => self.race_passcodes(stage, party),
        }
    }

    fn tries_raced(&self) -> usize {
        self.answered.load(Ordering::Relaxed)
    }

    fn final_reads(&self, stage: &Stage<'_>) -> Result<()> {
        let deputy = deputy(stage);
        wait::until(TIMEOUT, || {
            let now = stage.db.deputy(deputy)?;
            ensure!(!now.is_alone && now.waiting_logins == 0, "the deputy is not back: {now:?}");
            Ok(())
        })?;
        let (key, list) = (format!("{NAME}/record"), ["sign-ins", "--since", "1d"]);
        Operator::new(stage).read_at_last("read", &key, 0, &list, tries_in)?;
        let mut client = Client::new(stage.recorder);
        for host in 0..stage.db.size() {
            let begun = client.begin("verify", &key, Value::Null, stage.db.name(host), "cli");
            let said = stage.db.admin(host)?.without_timeout().run(&["audit", "verify"])?;
            let value = json!({ "error": said.error() });
            client.end(Event { value, ..begun.completed(Kind::Ok) });
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        let checkers = [Checker::Race { racing_min: 1 }, Checker::Cuts, Checker::Record];
        checkers.map(|checker| Check::new("alone/", checker)).into()
    }
}

/// The deputy's host.
fn deputy(stage: &Stage<'_>) -> usize {
    stage.db.size() - 1
}

/// The tries in the record: the number of each, whether it was accepted, and whether it is marked as
/// decided alone. The requests that begin a login with the app have no number.
fn tries_in(attempts: &Value) -> Option<Value> {
    let mut tries = Vec::new();
    for attempt in attempts.as_array()?.iter().filter(|attempt| is_decision(attempt)) {
        if let Ok(number) = attempt.get("remote")?.as_str()?.parse::<u64>() {
            let is_marked = attempt.get("alone").is_some_and(|mark| !mark.is_null());
            tries.push(json!([number, attempt.get("accepted")?, is_marked]));
        }
    }
    Some(tries.into())
}
