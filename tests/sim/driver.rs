//! Moves the simulation on, tick by tick, and checks every invariant after each tick.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{anyhow, bail};
use sha2::{Digest, Sha256};
use tempfile::TempDir;
use turmoil::Sim;
use watchword_cluster::Role;
use watchword_core::node::FOUNDER;
use watchword_radius::packet::Code;

use crate::cluster_setup::ClusterSetup;
use crate::environment::entropy;
use crate::environment::host::{Host, software};
use crate::environment::net::network;
use crate::fault::membership_changes::{HostAction, MembershipWork};
use crate::history::{Event, SharedHistory};
use crate::invariant::{self, Invariant, Moment};
use crate::observe::{NodeObservation, Observer};
use crate::scenario::Scenario;
use crate::spin::SpinGuard;
use crate::{archive_check, panics};

/// The hosts of a run, and what is known about them.
pub(crate) struct Driver<'a> {
    pub(crate) sim: Sim<'a>,
    pub(crate) now: Duration,
    pub(crate) ticks: u64,
    pub(crate) hosts: Rc<Vec<Rc<Host>>>,
    pub(crate) setup: Rc<ClusterSetup>,
    pub(crate) history: SharedHistory,
    pub(crate) membership_work: Rc<MembershipWork>,
    pub(crate) invariants: Vec<Box<dyn Invariant>>,
    /// The running full nodes, after the last tick.
    pub(crate) nodes: Vec<NodeObservation>,
    /// The running witnesses, after the last tick.
    pub(crate) witnesses: Vec<NodeObservation>,
    /// The latest term.
    pub(crate) terms: u64,
    /// How many snapshots a full node has installed to catch up.
    pub(crate) installed: u64,
    tick: Duration,
    spin_guard: SpinGuard,
    observer: Observer,
    /// The place of the first event that was not checked yet.
    news: usize,
    /// The latest generation of the data key at each host.
    generations: BTreeMap<usize, u64>,
    /// The number of events when a node last changed to a new data key.
    rekeyed: usize,
    trace: Trace,
    /// The bounds of each host's log, by host and start.
    bounds: BTreeMap<(usize, u64), (u64, u64)>,
    /// The nodes' files, which are removed with the run.
    _dir: TempDir,
}

/// Everything that happens, as a digest, and as text for a search for the first difference.
struct Trace {
    digest: Sha256,
    file: Option<BufWriter<File>>,
}

impl Trace {
    fn new(path: Option<&Path>) -> anyhow::Result<Self> {
        let file = path.map(File::create).transpose()?.map(BufWriter::new);
        Ok(Self { digest: Sha256::new(), file })
    }

    fn add(&mut self, line: &str) -> anyhow::Result<()> {
        self.digest.update(line);
        self.file.as_mut().map_or(Ok(()), |file| file.write_all(line.as_bytes()))?;
        Ok(())
    }
}

impl Driver<'_> {
    /// Makes the hosts for the nodes of `scenario`. The first has the founder.
    pub(crate) fn new(
        scenario: &Scenario,
        tick: Duration,
        trace: Option<&Path>,
        dir: TempDir,
    ) -> anyhow::Result<Self> {
        let mut sim = network(scenario.seed, tick, scenario.latency).build();
        let hosts: Vec<_> = (0..scenario.nodes + scenario.spares)
            .map(|number| Rc::new(Host::new(number, scenario.sync, scenario.snapshot_after)))
            .collect();
        let hosts = Rc::new(hosts);
        let setup = Rc::new(ClusterSetup::new(dir.path())?);
        setup.appoint(&hosts[0], FOUNDER)?;
        for host in hosts.iter() {
            let one = host.clone();
            sim.host(host.name.as_str(), move || software(one.clone()));
        }
        Ok(Self {
            sim,
            now: Duration::ZERO,
            ticks: 0,
            observer: Observer::new(hosts.clone()),
            hosts,
            setup,
            history: SharedHistory::default(),
            membership_work: Rc::default(),
            invariants: invariant::all(scenario.failures_max),
            nodes: Vec::new(),
            witnesses: Vec::new(),
            terms: 0,
            installed: 0,
            tick,
            spin_guard: SpinGuard::start()?,
            news: 0,
            generations: BTreeMap::new(),
            rekeyed: 0,
            trace: Trace::new(trace)?,
            bounds: BTreeMap::new(),
            _dir: dir,
        })
    }

    /// Runs everything for one tick, and checks every invariant.
    pub(crate) fn tick(&mut self) -> anyhow::Result<()> {
        // Before the step: by now the invariants have checked what a host did in its last tick.
        for action in self.membership_work.host_actions.take() {
            self.act(action);
        }
        self.sim.step().map_err(|error| anyhow!("a host failed: {error}"))?;
        if let Some(panic) = panics::first() {
            bail!("something panicked: {panic}");
        }
        self.spin_guard.tick();
        self.ticks += 1;
        self.now += self.tick;
        entropy::set_now(self.now);
        (self.witnesses, self.nodes) =
            self.observer.look().into_iter().partition(|seen| seen.is_witness);
        self.note_rekeys();
        self.check(|invariant, moment| invariant.check(moment))?;
        self.note()
    }

    fn act(&mut self, action: HostAction) {
        let random = &mut fastrand::Rng::with_seed(self.ticks);
        match action {
            HostAction::Start(host) => self.sim.bounce(self.hosts[host].name.as_str()),
            HostAction::Restart(host) => {
                self.hosts[host].lose_power(random);
                self.sim.bounce(self.hosts[host].name.as_str());
            }
            HostAction::Stop(host) => {
                self.hosts[host].lose_power(random);
                self.hosts[host].wipe();
                self.sim.crash(self.hosts[host].name.as_str());
            }
        }
    }

    fn note_rekeys(&mut self) {
        for seen in self.nodes.iter().filter(|seen| seen.has_applied) {
            let now = seen.state.data_keys().generation;
            let latest = self.generations.entry(seen.host).or_insert(now);
            if now > *latest {
                (*latest, self.rekeyed) = (now, self.history.borrow().events.len());
            }
        }
    }

    fn check(
        &mut self,
        check: impl Fn(&mut dyn Invariant, &Moment<'_>) -> Result<(), String>,
    ) -> anyhow::Result<()> {
        let history = self.history.borrow();
        let (nodes, witnesses) = (&*self.nodes, &*self.witnesses);
        let moment =
            Moment { nodes, witnesses, history: &history, news: self.news, rekeyed: self.rekeyed };
        for invariant in &mut self.invariants {
            check(invariant.as_mut(), &moment)
                .map_err(|what| anyhow!("{}: {what}", invariant.name()))?;
        }
        Ok(())
    }

    /// Adds what has happened to the trace.
    fn note(&mut self) -> anyhow::Result<()> {
        let history = self.history.borrow();
        for event in &history.events[self.news..] {
            self.trace.add(&format!("{} {}\n", self.ticks, history.describe(*event)))?;
        }
        self.news = history.events.len();
        for seen in &self.nodes {
            let before = self.bounds.insert((seen.host, seen.start), seen.bounds);
            // If the log was purged beyond its own end, the node has installed a snapshot.
            self.installed += u64::from(before.is_some_and(|before| before.1 < seen.bounds.0));
        }
        for seen in self.nodes.iter().chain(&self.witnesses).filter(|seen| seen.has_applied) {
            self.terms = self.terms.max(seen.ballot.0);
            self.trace.add(&format!(
                "{} {} {:?} {} {} {:?}\n",
                self.ticks, seen.node, seen.role, seen.ballot.0, seen.applied, seen.bounds
            ))?;
        }
        Ok(())
    }

    /// Adds a line to the trace.
    pub(crate) fn record(&mut self, what: &str) -> anyhow::Result<()> {
        self.trace.add(&format!("{} {what}\n", self.ticks))
    }

    /// Adds a line to the trace, and to the log.
    pub(crate) fn tell(&mut self, what: &str) -> anyhow::Result<()> {
        tracing::info!("{what}");
        self.record(what)
    }

    /// Returns the digest of everything that has happened.
    pub(crate) fn trace_digest(&self) -> String {
        data_encoding::HEXLOWER.encode(&self.trace.digest.clone().finalize()[..8])
    }

    /// Returns all running nodes, witnesses included.
    pub(crate) fn members(&self) -> impl Iterator<Item = &NodeObservation> {
        self.nodes.iter().chain(&self.witnesses)
    }

    /// Returns the index of the last entry of the full node on `host`, also while it is down.
    pub(crate) fn last_index(&self, host: usize) -> u64 {
        let latest = self.bounds.range((host, 0)..=(host, u64::MAX)).next_back();
        latest.map_or(0, |(_, bounds)| bounds.1)
    }

    /// Whether all nodes run, and the full nodes have applied the same entries and have all records.
    pub(crate) fn is_level(&self) -> bool {
        let members = self.hosts.iter().filter(|host| host.node().is_some()).count();
        let mut applied: Vec<_> = self.nodes.iter().map(|seen| seen.applied).collect();
        applied.dedup();
        let has_records = |host: &Rc<Host>| {
            let running = host.running.borrow();
            running.as_ref().is_none_or(|node| node.cluster.missing_history() == 0)
        };
        applied.len() == 1
            && self.members().count() == members
            && self.hosts.iter().all(has_records)
    }

    /// Checks everything once more, when nothing is under way.
    pub(crate) fn finish(&mut self) -> anyhow::Result<()> {
        let mut states = self.nodes.iter().map(|seen| (seen.node, seen.state.digest()));
        if let Some((first, digest)) = states.next() {
            let digest = digest?;
            for (node, other) in states {
                if other? != digest {
                    bail!("nodes {first} and {node} hold different states at the end");
                }
            }
        }
        for host in self.hosts.iter() {
            let running = host.running.borrow().as_ref().map(|node| node.cluster.clone());
            running.as_ref().map_or(Ok(()), archive_check::check)?;
        }
        self.check(|invariant, moment| invariant.finish(moment))
    }

    /// Counts the logins that were sent after an event and accepted.
    pub(crate) fn accepted_since(&self, event: usize) -> usize {
        let history = self.history.borrow();
        let accepted = history.events.iter().skip(event).filter(|one| match one {
            Event::Replied(login, Code::AccessAccept) => history.logins[*login].sent > event,
            _ => false,
        });
        accepted.count()
    }

    /// Describes all hosts.
    pub(crate) fn describe(&self) -> String {
        let mut text = Vec::new();
        for host in self.hosts.iter() {
            let Some(node) = host.node() else { continue };
            let Some(status) = host.cluster().map(|cluster| cluster.status()) else {
                text.push(format!("{} (node {node}) is down", host.name));
                continue;
            };
            text.push(format!(
                "{} (node {node}) is {:?} of term {}, applied {}, log {:?}, voters {:?}, ready {}: {:?}",
                host.name,
                status.role,
                status.term,
                status.applied.unwrap_or(0),
                host.disk.borrow().bounds(),
                status.configurations,
                host.is_ready.get(),
                status.unready()
            ));
        }
        let leaders = self.members().filter(|seen| seen.role == Role::Leader).count();
        format!(
            "{leaders} leaders, tasks {:?}, busy {}; {}",
            self.membership_work.tasks.borrow(),
            self.membership_work.is_busy.get(),
            text.join("; ")
        )
    }
}
