//! The workloads: what the clients do during the faults, and what must be true then.
//!
//! A workload has its own users, its own prefix for keys, and a plan of checkers for these keys. So
//! several can run at the same time. It uses only the public interfaces of the product, and does
//! not judge: it records its requests and the answers.

pub(crate) mod actor;
mod again;
mod alone;
mod app;
mod attempts;
mod burst;
mod bypass;
mod call;
mod challenge;
mod change;
mod counter;
mod durability;
mod gate;
mod ldap;
mod lockout;
mod passcode;
mod program;
mod register;
mod retransmit;
mod session;
mod steady;
mod text;
mod web;

pub use actor::users::COLUMNS;
pub use alone::NAME as ALONE;

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::checker::{Check, Checker, Plan};
use crate::client::radius::Radius;
use crate::db::{Db, SECRET};
use crate::generator::Phase;
use crate::history::{Event, Recorder};
use crate::rng::Rng;

/// A NAS repeats a request after some seconds. The harness does it sooner, so that a run has more
/// tries.
const RETRY: Duration = Duration::from_millis(400);

/// The clients and checkers of one kind.
pub trait Workload: Send + Sync {
    /// Its name, which is also the prefix of its keys.
    fn name(&self) -> &'static str;
    /// What it proves, in a sentence.
    fn about(&self) -> &'static str;
    /// The users to add before the run, as CSV rows: name, and the key of a token if there is one.
    fn users(&self) -> String;
    /// Those of its users who bind over LDAP, and so need an entry in the directory.
    fn directory_users(&self) -> Vec<&str> {
        Vec::new()
    }
    /// Sets up what its clients need in the cluster, before the first fault.
    ///
    /// # Errors
    /// When the cluster refuses it.
    fn prepare(&self, _stage: &Stage<'_>) -> Result<()> {
        Ok(())
    }
    /// Number of client threads.
    fn clients(&self) -> usize;
    /// Runs client `number` until the phase is over.
    ///
    /// # Errors
    /// When the harness has failed. A failure of the cluster is never an error here.
    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()>;
    /// How many tries have raced so far, if a run can demand a number of them.
    fn tries_raced(&self) -> usize {
        0
    }
    /// Reads what the checks need at the end, when no client asks any more.
    ///
    /// # Errors
    /// When it cannot be read although the cluster is healthy.
    fn final_reads(&self, _stage: &Stage<'_>) -> Result<()> {
        Ok(())
    }
    /// Returns the checks for its keys.
    fn checks(&self, nodes: usize) -> Vec<Check>;
}

/// All workloads, by name.
pub const NAMES: [&str; 23] = [
    again::NAME,
    alone::NAME,
    app::NAME,
    attempts::NAME,
    burst::NAME,
    bypass::NAME,
    call::NAME,
    challenge::NAME,
    change::NAME,
    counter::NAME,
    durability::NAME,
    gate::NAME,
    ldap::NAME,
    lockout::NAME,
    passcode::NAME,
    program::NAME,
    register::NAME,
    retransmit::NAME,
    session::NAME,
    steady::NAME,
    text::NAME,
    web::NAME,
    web::WITH_GRACE,
];

/// Makes the workload called `name`. Its users and keys follow from `rng`.
pub fn by_name(name: &str, rng: &Rng) -> Option<Box<dyn Workload>> {
    let rng = &rng.fork(name);
    Some(match name {
        again::NAME => Box::new(again::Again::new(rng)),
        alone::NAME => Box::new(alone::Alone::new(rng)),
        app::NAME => Box::new(app::App::new(rng)),
        attempts::NAME => Box::new(attempts::Attempts::new(rng)),
        burst::NAME => Box::new(burst::Burst::new(rng)),
        bypass::NAME => Box::new(bypass::Bypass::new(rng)),
        call::NAME => Box::new(call::Call::new(rng)),
        challenge::NAME => Box::new(challenge::Challenge::new(rng)),
        change::NAME => Box::new(change::Change::new(rng)),
        counter::NAME => Box::new(counter::Counter::new(rng)),
        durability::NAME => Box::new(durability::Durability::new(rng)),
        gate::NAME => Box::new(gate::Gate::new(rng)),
        ldap::NAME => Box::new(ldap::Ldap::new(rng)),
        lockout::NAME => Box::new(lockout::Lockout::new(rng)),
        passcode::NAME => Box::new(passcode::Passcode::new(rng)),
        program::NAME => Box::new(program::Programs::new(rng)),
        register::NAME => Box::new(register::Register::new(rng)),
        retransmit::NAME => Box::new(retransmit::Retransmit::new(rng)),
        session::NAME => Box::new(session::Session::new(rng)),
        steady::NAME => Box::new(steady::Steady::new(rng)),
        text::NAME => Box::new(text::Text::new(rng)),
        web::NAME => Box::new(web::Web::new(rng, web::Repeat::Refused)),
        web::WITH_GRACE => Box::new(web::Web::new(rng, web::Repeat::Allowed)),
        _ => return None,
    })
}

/// Returns the checks for a history without options, from the prefixes of its keys. `None` if they
/// belong to no workload.
pub fn plan(events: &[Event]) -> Option<Plan> {
    let keys: BTreeSet<&str> =
        events.iter().filter_map(|event| event.key.as_deref()?.split('/').next()).collect();
    let nodes: BTreeSet<&str> = events.iter().filter_map(|event| event.node.as_deref()).collect();
    let workloads = NAMES.into_iter().filter(|name| keys.contains(name));
    let workloads = workloads.filter_map(|name| by_name(name, &Rng::new(0)));
    let mut checks: Vec<Check> =
        workloads.flat_map(|workload| workload.checks(nodes.len())).collect();
    if checks.is_empty() {
        return None;
    }
    let all = [Checker::Digest, Checker::Availability { bound_ms: None }];
    checks.extend(all.map(|checker| Check::new("", checker)));
    Some(Plan { checks })
}

/// Returns the checks of logins with the prefix `keys`: the check of their answers, and `checker`.
fn logins(keys: &str, checker: Checker) -> Vec<Check> {
    vec![Check::new(keys, Checker::Answers), Check::new(keys, checker)]
}

/// Everything that a workload needs to run.
pub struct Stage<'a> {
    /// The cluster.
    pub db: &'a Db,
    /// The history.
    pub recorder: &'a Recorder,
    /// The current phase, which ends the workload.
    pub phase: &'a Phase,
    /// Random numbers of the run. Each client makes its own from them.
    pub rng: Rng,
}

impl Stage<'_> {
    /// Returns the random numbers of one client.
    fn rng_of(&self, workload: &str, client: usize) -> Rng {
        self.rng.fork(&format!("{workload}/{client}"))
    }

    /// Makes a RADIUS client for one thread, which turns to the next node after `retry`.
    fn radius(&self, rng: &Rng, retry: Duration) -> Result<Radius> {
        let rng = rng.fork("radius");
        Radius::new(self.db.control(), self.db.radius(), SECRET, retry, rng).context("a socket")
    }
}
