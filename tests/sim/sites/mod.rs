//! A run with two sites and a witness, in which one site after the other fails.
//!
//! It has few hosts, few logins and long ticks, so that a thousand seeds take minutes. The
//! invariants are those of every run.
//!
//! * `plan`: what follows from a seed
//! * `setup`: creates the cluster, and starts its clients
//! * `episode`: what happens to the cluster, and what must happen then
//! * `strain`: the same for slow disks and processors

mod episode;
mod plan;
mod setup;
mod strain;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, bail};
use fastrand::Rng;
use watchword_cluster::Role;
use watchword_radius::packet::Code;

pub(crate) use plan::Plan;

use crate::driver::Driver;
use crate::environment::distance::{self, patience};
use crate::environment::entropy;
use crate::environment::host::Handles;
use crate::fault::Nemesis;
use crate::history::Event;
use crate::observe::NodeObservation;
use crate::panics;
use crate::seeds::Outcome;
use crate::workload::nas::RunFlags;
use plan::Site;

/// Length of a tick.
const TICK: Duration = Duration::from_millis(10);
/// How long close nodes may take for anything that a run waits for. The simulated network never
/// repeats a lost segment, so after a cut the nodes may first have to give up their connections.
const DEADLINE: Duration = Duration::from_secs(20);
/// The pause before an administrator repeats a command that has failed.
const RETRY: Duration = Duration::from_millis(500);
/// Number of logins that show that logins go on.
const ACCEPTS: usize = 2;

/// What must have happened in a run of many seeds.
pub(crate) const COVERAGE: [&str; 15] = [
    "sites-lost",
    "sites-cut-off",
    "witness-led",
    "witness-shipped-snapshot",
    "restarts-while-witness-led",
    "rekeys",
    "rekeys-during-failure",
    "votes-taken",
    "votes-given",
    "learners-stepped-in",
    "outbound-only-Branch",
    "outbound-only-Dublin",
    "slow-AllDisks",
    "slow-LeaderDisk",
    "slow-LeaderProcessor",
];

/// A run under way.
struct Run<'a> {
    plan: &'a Plan,
    driver: Driver<'static>,
    nemesis: Nemesis,
    flags: Rc<RunFlags>,
    random: Rng,
    counts: BTreeMap<String, u64>,
    /// The longest time from the failure of a site until logins went on.
    longest_stop: Duration,
}

/// Runs `plan` from beginning to end.
///
/// # Errors
/// When an invariant does not hold, or the cluster does not go on.
pub(crate) fn run(plan: &Plan, trace: Option<&Path>) -> anyhow::Result<Outcome> {
    panics::watch();
    // This comes before the simulation: the name of the directory depends on other processes.
    let dir = tempfile::tempdir()?;
    entropy::simulate(plan.scenario.seed);
    distance::expect(plan.scenario.round_trip());
    let mut run = Run::set_up(plan, Driver::new(&plan.scenario, TICK, trace, dir)?)?;
    for episode in &plan.episodes {
        run.driver.tell(&format!("{episode:?}"))?;
        run.play(*episode).with_context(|| format!("{episode:?}"))?;
        run.repair().with_context(|| format!("after {episode:?}"))?;
    }
    run.flags.is_over.set(true);
    run.until("all nodes have the same entries and records", |run| run.driver.is_level())?;
    run.driver.finish()?;
    Ok(run.outcome())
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
    fn until(&mut self, what: &str, mut is_so: impl FnMut(&Self) -> bool) -> anyhow::Result<()> {
        let (begun, deadline) = (self.driver.now, patience(DEADLINE));
        while !is_so(self) {
            if self.driver.now - begun > deadline {
                bail!("not true after {deadline:?}: {what}; {}", self.driver.describe());
            }
            self.driver.tick()?;
        }
        self.driver.tell(&format!("{what}, after {:?}", self.driver.now - begun))
    }

    /// Waits until the nodes on `hosts` are ready, and one of them leads, and new logins are
    /// accepted.
    fn expect_logins(&mut self, hosts: &[usize]) -> anyhow::Result<()> {
        self.flags.focus.replace(hosts.to_vec());
        let since = self.driver.history.borrow().events.len();
        self.until("logins go on", |run| {
            hosts.iter().all(|host| run.driver.hosts[*host].is_ready.get())
                && run.leader().is_some_and(|leader| hosts.contains(&leader.host))
                && run.driver.accepted_since(since) >= ACCEPTS
        })
    }

    /// Ends all faults, and waits until the cluster again survives the loss of any site.
    fn repair(&mut self) -> anyhow::Result<()> {
        self.end_strain();
        self.nemesis.heal(&mut self.driver.sim);
        self.flags.focus.take();
        let applied = self.driver.nodes.iter().map(|seen| seen.applied).max().unwrap_or(0);
        self.until("all nodes are ready, and the votes are spread", |run| {
            let has_caught_up = |seen: &NodeObservation| seen.bounds.1 >= applied;
            run.driver.hosts.iter().all(|host| host.is_ready.get())
                && run.driver.members().all(has_caught_up)
                && run.are_votes_spread()
        })
    }

    /// Whether both sites have as many voters as the smaller one has nodes, and the witness votes.
    fn are_votes_spread(&self) -> bool {
        let each = self.plan.shape[1];
        let voters = |site| self.plan.hosts(site).iter().filter(|host| self.votes(**host)).count();
        let is_settled = |leader: &NodeObservation| {
            let agrees = |seen: &NodeObservation| seen.configurations == leader.configurations;
            leader.configurations.len() == 1 && self.driver.members().all(agrees)
        };
        self.leader().is_some_and(is_settled)
            && [Site::Frankfurt, Site::Berlin, Site::Dublin, Site::Branch].map(voters)
                == [each, each, 1, 0]
    }

    /// The full node that leads. `None` if the latest leader is the witness.
    fn leader(&self) -> Option<&NodeObservation> {
        let leaders = self.driver.members().filter(|seen| seen.role == Role::Leader);
        leaders.max_by_key(|seen| seen.ballot).filter(|seen| !seen.is_witness)
    }

    /// Whether the leader counts the node on `host` among its voters.
    fn votes(&self, host: usize) -> bool {
        let mut sets = self.leader().into_iter().flat_map(|leader| &leader.configurations);
        let node = self.driver.hosts[host].node();
        node.is_some_and(|node| sets.any(|voters| voters.contains(&node)))
    }

    /// Does something as an administrator at `host`, and repeats it until it succeeds.
    fn order<F: Future<Output = anyhow::Result<()>> + 'static>(
        &mut self,
        what: &str,
        host: usize,
        work: impl FnOnce(Handles) -> F + Clone + 'static,
    ) -> anyhow::Result<()> {
        let deadline = self.driver.now + patience(DEADLINE);
        loop {
            let result = Rc::new(RefCell::new(None));
            let (work, noted) = (work.clone(), result.clone());
            let begun = self.driver.hosts[host].spawn(move |node| async move {
                let done = work(node).await;
                noted.replace(Some(done));
            });
            begun.with_context(|| format!("{what}: the node does not run"))?;
            self.until(what, |_| result.borrow().is_some())?;
            match result.take() {
                Some(Err(_)) if self.driver.now < deadline => self.pass(RETRY)?,
                Some(Err(error)) => bail!("not true: {what}: {error:#}"),
                Some(Ok(())) | None => return Ok(()),
            }
        }
    }

    /// Counts something that has happened.
    fn count(&mut self, name: &str) {
        *self.counts.entry(name.to_owned()).or_default() += 1;
    }

    fn outcome(mut self) -> Outcome {
        let [full, others] = self.plan.shape;
        let shape = format!("{full}+{others}+witness");
        self.count(&shape);
        let history = self.driver.history.take();
        // A login is answered once for each of its copies.
        let accepted = history.events.iter().filter_map(|event| match event {
            Event::Replied(login, Code::AccessAccept) => Some(*login),
            _ => None,
        });
        let accepted = accepted.collect::<BTreeSet<_>>().len() as u64;
        let logins = history.logins.len() as u64;
        let summary = format!(
            "{shape}, {:?}, {logins} logins, {accepted} accepted, {} terms, logins stopped for up \
             to {:?}, trace {}",
            self.driver.now,
            self.driver.terms,
            self.longest_stop,
            self.driver.trace_digest()
        );
        let sums = [
            ("logins", logins),
            ("accepted", accepted),
            ("snapshots-installed", self.driver.installed),
        ];
        self.counts.extend(sums.map(|(name, count)| (name.to_owned(), count)));
        Outcome { counts: self.counts.into_iter().collect(), summary }
    }
}
