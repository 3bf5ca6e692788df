//! A run in which a site is cut off, and its deputy goes on alone.
//!
//! The same passcodes and approvals go to both sides of the cut. A run has one cut, two or three
//! nodes, long ticks and slow heartbeats, so that thousands of seeds are affordable.
//!
//! * `plan`: what follows from a seed
//! * `setup`: creates the cluster, its users and its deputies
//! * `office`: the RADIUS client and the users' phones
//! * `cut`: the cut from beginning to end, and what must happen meanwhile
//! * `mishap`: what else goes wrong
//! * `record`: what the record must have afterwards

mod cut;
mod mishap;
mod office;
mod plan;
mod record;
mod setup;

use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use fastrand::Rng;
use watchword_auth::DeputyStatus;
use watchword_core::alone::Lease;

pub(crate) use plan::Plan;

use crate::driver::Driver;
use crate::environment::{distance, entropy};
use crate::fault::link::Links;
use crate::panics;
use crate::seeds::Outcome;
use office::Office;

/// Length of a tick, and so the time that a message takes.
const TICK: Duration = Duration::from_millis(50);
/// How long anything may take that a run waits for. After a cut the nodes may have to give up their
/// connections, and a deputy needs ten seconds to trust the link again.
const DEADLINE: Duration = Duration::from_secs(40);

/// What must have happened in a run of many seeds.
pub(crate) const COVERAGE: [&str; 14] = [
    "cuts-in-peace",
    "two-sites-cut-off",
    "deputy-led",
    "one-way-cuts",
    "flapping-links",
    "moves",
    "kills",
    "power-cuts",
    "lost-journals",
    "full-journals",
    "wrong-clocks",
    "ended-leases",
    "hand-ins-disturbed",
    "approvals-accepted-alone",
];

/// A run under way.
struct Run<'a> {
    plan: &'a Plan,
    driver: Driver<'static>,
    office: Rc<Office>,
    links: Links,
    random: Rng,
    /// The clocks that are wrong: their hosts, and by how many milliseconds they are ahead.
    skews: Vec<(usize, i64)>,
    /// The numbers under which processes that have ended held a lease.
    dead_holders: Vec<u64>,
    /// The number of logins when the deputy last lost its journal.
    lost_before: usize,
    counts: BTreeMap<String, u64>,
}

/// Runs `plan` from beginning to end.
///
/// # Errors
/// When an invariant does not hold, or a side does not go on.
pub(crate) fn run(plan: &Plan, trace: Option<&Path>) -> anyhow::Result<Outcome> {
    panics::watch();
    // This comes before the simulation: the name of the directory depends on other processes.
    let dir = tempfile::tempdir()?;
    entropy::simulate(plan.scenario.seed);
    distance::expect(2 * TICK);
    let mut run = Run::set_up(plan, Driver::new(&plan.scenario, TICK, trace, dir)?)?;
    run.begin_cut()?;
    run.stay_cut()?;
    run.end_cut()?;
    run.driver.finish()?;
    run.count_move();
    run.outcome()
}

impl Run<'_> {
    /// Lets `time` pass.
    fn pass(&mut self, time: Duration) -> anyhow::Result<()> {
        let end = self.driver.now + time;
        while self.driver.now < end {
            self.driver.tick()?;
        }
        Ok(())
    }

    /// Lets up to `ms` milliseconds pass.
    fn pass_up_to(&mut self, ms: u64) -> anyhow::Result<()> {
        let time = Duration::from_millis(self.random.u64(0..=ms));
        self.pass(time)
    }

    /// Lets time pass until `is_so` returns `true`. `what` says in a sentence what that means.
    fn until(&mut self, what: &str, is_so: impl Fn(&Self) -> bool) -> anyhow::Result<()> {
        self.repeat_until(what, DEADLINE, |_| {}, is_so)
    }

    /// The same, and does `work` now and after each `pause`.
    fn repeat_until(
        &mut self,
        what: &str,
        pause: Duration,
        mut work: impl FnMut(&mut Self),
        is_so: impl Fn(&Self) -> bool,
    ) -> anyhow::Result<()> {
        let (begun, mut next) = (self.driver.now, self.driver.now);
        while !is_so(self) {
            if self.driver.now - begun > DEADLINE {
                bail!("not true after {DEADLINE:?}: {what}; {}", self.describe());
            }
            if self.driver.now >= next {
                next = self.driver.now + pause;
                work(self);
            }
            self.driver.tick()?;
        }
        self.driver.tell(&format!("{what}, after {:?}", self.driver.now - begun))
    }

    /// What the node on `host` does as a deputy. `None` while it is down.
    fn status(&self, host: usize) -> Option<DeputyStatus> {
        self.driver.hosts[host]
            .running
            .borrow()
            .as_ref()
            .map(|node| node.logins.deputy.deputy_status())
    }

    fn is_alone(&self, host: usize) -> bool {
        self.status(host).is_some_and(|status| status.alone.is_some())
    }

    /// The lease of the node on `host`, as that node knows it.
    fn lease(&self, host: usize) -> Option<&Lease> {
        let seen = self.driver.nodes.iter().find(|seen| seen.host == host)?;
        seen.state.leases().of(seen.node)
    }

    fn describe(&self) -> String {
        let deputies = self.plan.deputies.iter().map(|&host| {
            let name = &self.driver.hosts[host].name;
            format!("; the deputy {name}: {:?}, {:?}", self.status(host), self.lease(host))
        });
        format!("{}{}", self.driver.describe(), deputies.collect::<String>())
    }

    /// Counts something that has happened.
    fn count(&mut self, name: &str) {
        *self.counts.entry(name.to_owned()).or_default() += 1;
    }

    /// Checks the record, and counts the tries.
    fn outcome(mut self) -> anyhow::Result<Outcome> {
        let state = &self.driver.nodes.first().context("a node runs")?.state;
        let (history, tries) = (self.driver.history.borrow(), self.office.tries());
        let tally = record::check(self.plan, state, &history, &tries, self.lost_before)
            .map_err(|what| anyhow!("the record has each login once: {what}"))?;
        let summary = format!(
            "{:?}, {} racing tries, {} accepted by the cluster, {} alone, trace {}",
            self.plan.shape,
            tries.len(),
            tally.by_cluster,
            tally.alone,
            self.driver.trace_digest()
        );
        let sums = [
            ("racing-tries", tries.len() as u64),
            ("accepted-by-cluster", tally.by_cluster),
            ("accepted-alone", tally.alone),
            ("approvals-accepted-alone", tally.approved_alone),
            ("handed-in", tally.handed_in),
        ];
        let sums = sums.into_iter().filter(|(_, count)| *count > 0);
        self.counts.extend(sums.map(|(name, count)| (name.to_owned(), count)));
        Ok(Outcome { counts: self.counts.into_iter().collect(), summary })
    }
}
