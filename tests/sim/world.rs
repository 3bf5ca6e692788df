//! One run: create everything, cause faults, check after every tick, heal, and check again.
//! Then the cluster loses a minority, and must go on without it.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use sha2::{Digest, Sha256};
use tempfile::TempDir;
use turmoil::Sim;
use watchword_cluster::Role;
use watchword_core::node::FOUNDER;
use watchword_radius::packet::Code;

use crate::archive_check;
use crate::cluster_setup::ClusterSetup;
use crate::directory::{self, CORP};
use crate::distance::{self, patience};
use crate::entropy;
use crate::fault::Nemesis;
use crate::fault::membership_changes::{self, HostAction, MembershipWork, Task};
use crate::history::{Class, End, Event, Login, SharedHistory};
use crate::host::{Host, all_vote, software};
use crate::invariant::{self, Invariant, Moment};
use crate::net::network;
use crate::observe::{NodeObservation, Observer};
use crate::panics;
use crate::progress::Progress;
use crate::provider::{self, CARRIER};
use crate::scenario::{Fault, Scenario, TICK};
use crate::workload::administrator::{OPERATORS, Operator, populate};
use crate::workload::app_users;
use crate::workload::nas::{LoginStyle, Nas, RunFlags};
use crate::workload::role_changes;
use crate::workload::shop::Shop;
use crate::workload::source_runs;

/// The longest time for creating the cluster.
const SETUP_TICKS: u64 = 30_000;
/// How long a healed cluster may take until all nodes are ready and have the same state, users can
/// log in, and each node serves its administrators. Distant nodes get the round trips of this many
/// changes in addition.
const HEAL: Duration = Duration::from_secs(15);
const HEAL_CHANGES: u32 = 5;
/// How long close nodes may take to accept logins again after they have lost their leader.
const FAILOVER: Duration = Duration::from_secs(5);
/// How long distant nodes are left alone before that, at most.
const QUIET_MAX: Duration = Duration::from_secs(4);
/// The longest time for the interludes after that.
const INTERLUDE_TICKS: u64 = 150_000;
/// Number of logins that the healed cluster must accept.
const ACCEPTS_AFTER_HEALING: usize = 5;

/// The result of a run.
#[derive(Debug, Default)]
pub(crate) struct Report {
    /// The digest of everything that happened.
    pub(crate) trace: String,
    /// Number of ticks.
    pub(crate) ticks: u64,
    /// Number of logins that were sent, accepted and refused.
    pub(crate) logins: [usize; 3],
    /// Number of acknowledged changes.
    pub(crate) changes: usize,
    /// Entries in the log at the end.
    pub(crate) entries: u64,
    /// Number of terms.
    pub(crate) terms: u64,
    /// Number of nodes that were added and removed.
    pub(crate) churn: (u64, u64),
    /// Number of ticks until the cluster was healthy again.
    pub(crate) heal_ticks: u64,
    /// How often each fault has occurred.
    pub(crate) acted: BTreeMap<Fault, u64>,
    /// How many snapshots a node has installed to catch up.
    pub(crate) installed: u64,
    /// Number of logins whose passcode other clients sent at the same time.
    pub(crate) raced: usize,
    /// Number of LDAP binds that were sent, and that were accepted after an approval in an app.
    pub(crate) binds: [usize; 2],
    /// Number of passcodes that were sent over both LDAP and RADIUS, and were accepted over the
    /// first, and over the second.
    pub(crate) races_won: [usize; 2],
    /// Number of logins that were approved in an app, and in a call.
    pub(crate) approved: [usize; 2],
    /// Number of texts, calls and pushes that users got.
    pub(crate) reached: usize,
    /// What has happened between the program's requests and their repetitions.
    pub(crate) interludes: Vec<String>,
    /// Number of replies to the program.
    pub(crate) replies: usize,
}

impl Report {
    /// Returns the counts that can be added up over many runs.
    pub(crate) fn counts(&self) -> impl Iterator<Item = (String, u64)> {
        let number = |count: usize| u64::try_from(count).unwrap_or(u64::MAX);
        let [sent, accepted, refused] = self.logins.map(number);
        let counts = [
            ("logins", sent),
            ("accepted", accepted),
            ("refused", refused),
            ("raced", number(self.raced)),
            ("binds", number(self.binds[0])),
            ("binds-approved", number(self.binds[1])),
            ("races-won-by-ldap", number(self.races_won[0])),
            ("races-won-by-radius", number(self.races_won[1])),
            ("approved-in-app", number(self.approved[0])),
            ("approved-in-call", number(self.approved[1])),
            ("reached", number(self.reached)),
            ("api-replies", number(self.replies)),
            ("changes", number(self.changes)),
            ("entries", self.entries),
            ("snapshots-installed", self.installed),
            ("nodes-added", self.churn.0),
            ("nodes-removed", self.churn.1),
        ];
        let faults = self.acted.iter().map(|(fault, times)| (format!("{fault:?}"), *times));
        let interludes = self.interludes.iter().map(|name| (name.clone(), 1));
        counts
            .into_iter()
            .map(|(name, count)| (name.to_owned(), count))
            .chain(faults)
            .chain(interludes)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [sent, accepted, refused] = self.logins;
        write!(
            f,
            "{} ticks, {sent} logins, {accepted} accepted, {refused} refused, {} changes, {} entries, \
             {} terms, {} nodes added, {} removed, healed after {} ms, faults {:?}, then {:?}, trace {}",
            self.ticks,
            self.changes,
            self.entries,
            self.terms,
            self.churn.0,
            self.churn.1,
            self.heal_ticks * u64::try_from(TICK.as_millis()).unwrap_or(1),
            self.acted,
            self.interludes,
            self.trace
        )
    }
}

/// A run under way.
struct World<'a> {
    sim: Sim<'a>,
    now: Duration,
    ticks: u64,
    hosts: Rc<Vec<Rc<Host>>>,
    history: SharedHistory,
    flags: Rc<RunFlags>,
    membership_work: Rc<MembershipWork>,
    shop: Rc<Shop>,
    is_set_up: Rc<Cell<bool>>,
    observer: Observer,
    invariants: Vec<Box<dyn Invariant>>,
    nodes: Vec<NodeObservation>,
    news: usize,
    trace: Trace,
    terms: u64,
    installed: u64,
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

/// Returns the names of the clients' hosts.
fn clients() -> impl Iterator<Item = String> {
    (0..LoginStyle::ALL.len()).map(|number| format!("nas{number}"))
}

/// Returns the number of ticks in `time`.
fn ticks(time: Duration) -> u64 {
    u64::try_from(time.as_millis() / TICK.as_millis()).unwrap_or(u64::MAX)
}

/// Runs `scenario` from beginning to end.
///
/// # Errors
/// When an invariant does not hold, or the cluster does not heal.
pub(crate) fn run(scenario: &Scenario, trace: Option<&Path>) -> anyhow::Result<Report> {
    panics::watch();
    // This comes before the simulation: the name of the directory depends on other processes.
    let dir = tempfile::tempdir()?;
    entropy::simulate(scenario.seed);
    distance::expect(scenario.round_trip());
    let mut world = World::new(scenario, trace, dir)?;
    world.set_up()?;
    let clients = clients().collect();
    let mut nemesis =
        Nemesis::new(scenario, world.hosts.clone(), clients, world.membership_work.clone());
    nemesis.spread(&mut world.sim);
    let mut progress = Progress::default();
    for _ in 0..scenario.ticks {
        nemesis.act(&mut world.sim, world.now);
        for what in nemesis.news.drain(..) {
            world.trace.add(&format!("{} {what}\n", world.ticks))?;
        }
        world.tick()?;
        let is_sound = |one, other, since| nemesis.is_sound(one, other, since);
        let checked = progress.check(world.now, &world.nodes, is_sound);
        checked.map_err(|what| anyhow!("a majority decides: {what}"))?;
    }
    nemesis.heal(&mut world.sim);
    let heal_ticks = world.heal()?;
    world.finish()?;
    let report = world.report(heal_ticks, nemesis.acted.clone());
    // Before interludes the lost nodes must come back, which takes time. Close nodes are spared that.
    if world.shop.interludes.is_empty() || !scenario.routes.is_empty() {
        nemesis.lose_minority(&mut world.sim, world.now);
        world.fail_over()?;
        nemesis.heal(&mut world.sim);
    }
    world.play_interludes()?;
    Ok(report)
}

impl World<'_> {
    fn new(scenario: &Scenario, trace: Option<&Path>, dir: TempDir) -> anyhow::Result<Self> {
        let mut sim = network(scenario.seed, TICK, scenario.latency).build();
        let hosts: Vec<_> = (0..scenario.nodes + scenario.spares)
            .map(|number| Rc::new(Host::new(number, scenario.sync, scenario.snapshot_after)))
            .collect();
        let hosts = Rc::new(hosts);
        let history = SharedHistory::default();
        let (flags, membership_work) =
            (Rc::new(RunFlags::default()), Rc::new(MembershipWork::default()));
        flags.is_over.set(true);
        let is_set_up = Rc::new(Cell::new(false));
        let setup = Rc::new(ClusterSetup::new(dir.path())?);
        setup.appoint(&hosts[0], FOUNDER)?;
        for host in hosts.iter() {
            let one = host.clone();
            sim.host(host.name.as_str(), move || software(one.clone()));
        }
        let mut addresses = Vec::new();
        for (number, name) in clients().enumerate() {
            addresses.push(sim.lookup(name.as_str()).to_string());
            let shared = (hosts.clone(), history.clone(), flags.clone());
            let seed = scenario.seed ^ (number as u64 + 1) << 32;
            sim.host(name.as_str(), move || {
                let (hosts, history, flags) = shared.clone();
                Nas::run(number, hosts, history, flags, seed)
            });
        }
        for number in 0..OPERATORS {
            let shared = (hosts.clone(), history.clone(), flags.clone());
            let seed = scenario.seed ^ (0x6f70 + number as u64);
            sim.host(format!("operator{number}"), move || {
                let (hosts, history, flags) = shared.clone();
                Operator::new(number, hosts, history, flags, seed).run()
            });
        }
        let shared = (hosts.clone(), history.clone(), flags.clone());
        let seed = scenario.seed ^ 0x7068;
        sim.host("phones", move || {
            let (hosts, history, flags) = shared.clone();
            app_users::run(hosts, history, flags, seed)
        });
        let shared = (hosts.clone(), flags.clone());
        let seed = scenario.seed ^ 0x6465;
        sim.host("deputy", move || {
            let (hosts, flags) = shared.clone();
            role_changes::run(hosts, flags, seed)
        });
        let shared = (hosts.clone(), flags.clone());
        let seed = scenario.seed ^ 0x7372;
        sim.host("source", move || {
            let (hosts, flags) = shared.clone();
            source_runs::run(hosts, flags, seed)
        });
        let (reached, tls_config) = (history.clone(), setup.tls_config()?);
        let (shown, same) = (history.clone(), tls_config.clone());
        sim.host(CORP, move || directory::run(same.clone(), directory::takes_once(shown.clone())));
        let seed = scenario.seed ^ 0x7478;
        sim.host(CARRIER, move || {
            provider::run(tls_config.clone(), app_users::handler(reached.clone(), seed))
        });
        let shop = Shop::new(
            hosts.clone(),
            setup.clone(),
            membership_work.clone(),
            history.clone(),
            scenario.seed,
        );
        let shop = Rc::new(shop);
        let shared = (shop.clone(), flags.clone());
        sim.host("shop", move || shared.0.clone().run(shared.1.clone()));
        let (shared, done) =
            ((hosts.clone(), history.clone(), membership_work.clone()), is_set_up.clone());
        let scenario = scenario.clone();
        sim.host("office", {
            let (scenario, shop) = (scenario.clone(), shop.clone());
            move || {
                let ((hosts, history, membership_work), done) = (shared.clone(), done.clone());
                let (setup, addresses) = (setup.clone(), addresses.clone());
                let (scenario, shop) = (scenario.clone(), shop.clone());
                async move {
                    let founder = hosts.first().context("there are hosts")?;
                    setup.found(founder).await?;
                    let tls_config = setup.fingerprint();
                    populate(&scenario, founder, &addresses, (&history, tls_config)).await?;
                    shop.set_up(founder).await?;
                    membership_work.tasks.borrow_mut().extend((1..scenario.nodes).map(Task::Add));
                    done.set(true);
                    membership_changes::work(&membership_work, &setup, &hosts, scenario.seed).await
                }
            }
        });
        Ok(Self {
            sim,
            now: Duration::ZERO,
            ticks: 0,
            observer: Observer::new(hosts.clone()),
            hosts,
            history,
            flags,
            membership_work,
            shop,
            is_set_up,
            invariants: invariant::all(scenario.failures_max),
            nodes: Vec::new(),
            news: 0,
            trace: Trace::new(trace)?,
            terms: 0,
            installed: 0,
            bounds: BTreeMap::new(),
            _dir: dir,
        })
    }

    /// Creates the cluster. Then the clients begin.
    fn set_up(&mut self) -> anyhow::Result<()> {
        for _ in 0..SETUP_TICKS {
            self.tick()?;
            if self.is_set_up.get() && self.membership_work.is_clear() && self.is_whole() {
                self.membership_work.done.set((0, 0));
                self.flags.is_over.set(false);
                return Ok(());
            }
        }
        bail!("the cluster is not made after {SETUP_TICKS} ticks: {}", self.describe())
    }

    /// Runs everything for one tick, and checks every invariant.
    fn tick(&mut self) -> anyhow::Result<()> {
        // Before the step: by now the invariants have checked what a host did in its last tick.
        let host_actions = std::mem::take(&mut *self.membership_work.host_actions.borrow_mut());
        for hand in host_actions {
            match hand {
                HostAction::Start(host) => self.sim.bounce(self.hosts[host].name.as_str()),
                HostAction::Restart(host) => {
                    self.hosts[host].lose_power(&mut fastrand::Rng::with_seed(self.ticks));
                    self.sim.bounce(self.hosts[host].name.as_str());
                }
                HostAction::Stop(host) => {
                    let host = self.hosts[host].clone();
                    host.lose_power(&mut fastrand::Rng::with_seed(self.ticks));
                    host.wipe();
                    self.sim.crash(host.name.as_str());
                }
            }
        }
        self.sim.step().map_err(|error| anyhow!("a host failed: {error}"))?;
        if let Some(panic) = panics::first() {
            bail!("something panicked: {panic}");
        }
        self.ticks += 1;
        self.now += TICK;
        entropy::set_now(self.now);
        self.nodes = self.observer.look();
        self.check(|invariant, moment| invariant.check(moment))?;
        self.note()
    }

    fn check(
        &mut self,
        check: impl Fn(&mut dyn Invariant, &Moment<'_>) -> Result<(), String>,
    ) -> anyhow::Result<()> {
        let history = self.history.borrow();
        let moment = Moment { nodes: &self.nodes, history: &history, news: self.news };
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
        for seen in self.nodes.iter().filter(|seen| seen.has_applied) {
            self.terms = self.terms.max(seen.ballot.0);
            self.trace.add(&format!(
                "{} {} {:?} {} {} {:?}\n",
                self.ticks, seen.node, seen.role, seen.ballot.0, seen.applied, seen.bounds
            ))?;
        }
        Ok(())
    }

    /// Whether every node is ready, and all have applied the same entries.
    fn is_whole(&self) -> bool {
        let members = self.hosts.iter().filter(|host| host.node().is_some()).count();
        let mut applied: Vec<_> = self.nodes.iter().map(|seen| seen.applied).collect();
        applied.dedup();
        let has_records = |host: &Rc<Host>| {
            let running = host.running.borrow();
            running.as_ref().is_none_or(|node| node.cluster.missing_history() == 0)
        };
        all_vote(&self.hosts)
            && applied.len() == 1
            && self.nodes.len() == members
            && self.hosts.iter().all(has_records)
    }

    /// Ends all faults. The cluster must become healthy, and let users log in. Returns how many
    /// ticks that took.
    fn heal(&mut self) -> anyhow::Result<u64> {
        // Start the hosts that are down, whichever fault has stopped them.
        for host in self.hosts.clone().iter() {
            if host.running.borrow().is_none() && host.node().is_some() {
                self.sim.bounce(host.name.as_str());
            }
        }
        self.flags.is_calm.set(true);
        let healed = self.history.borrow_mut().note(Event::Healed);
        let ticks = ticks(HEAL + patience(Duration::ZERO) * HEAL_CHANGES);
        for tick in 0..ticks {
            self.tick()?;
            self.retire();
            let is_served = self.accepted_since(healed) >= ACCEPTS_AFTER_HEALING;
            if is_served && self.membership_work.is_clear() && self.all_serve_since(healed) {
                self.flags.is_over.set(true);
                if self.is_whole() {
                    return Ok(tick);
                }
            }
        }
        bail!(
            "the cluster has not healed after {ticks} ticks; {} logins were accepted: {}",
            self.accepted_since(healed),
            self.describe()
        )
    }

    /// The nodes that are left must all become ready, and let users log in.
    fn fail_over(&mut self) -> anyhow::Result<()> {
        // Distant nodes get no logins at first: entries would hide that heartbeats fail.
        for _ in 0..ticks(QUIET_MAX.min(patience(Duration::ZERO) * 2)) {
            self.tick()?;
        }
        let lost = self.history.borrow().events.len();
        self.flags.is_over.set(false);
        // The clients' requests to the lost nodes take their time, too.
        let ticks = ticks(patience(patience(FAILOVER)));
        for _ in 0..ticks {
            self.tick()?;
            let are_ready = self.nodes.iter().all(|seen| self.hosts[seen.host].is_ready.get());
            if are_ready && self.accepted_since(lost) >= ACCEPTS_AFTER_HEALING {
                self.flags.is_over.set(true);
                return Ok(());
            }
        }
        bail!(
            "a majority decides: {} logins were accepted in {ticks} ticks without a minority: {}",
            self.accepted_since(lost),
            self.describe()
        )
    }

    /// Waits until nodes that were started again have caught up.
    fn wait_until_whole(&mut self) -> anyhow::Result<()> {
        for _ in 0..ticks(patience(patience(HEAL))) {
            if self.is_whole() {
                return Ok(());
            }
            self.tick()?;
        }
        bail!("the lost nodes have not come back: {}", self.describe())
    }

    /// Stops the hosts of removed nodes as soon as no other node counts them as members. The
    /// task that removes a node does not do it if the answer was lost.
    fn retire(&mut self) {
        let Some(furthest) = self.nodes.iter().max_by_key(|seen| seen.applied) else { return };
        let is_removed = |node| {
            let others = || self.nodes.iter().filter(|seen| seen.node != node);
            let counts = |seen: &NodeObservation| {
                seen.configurations.iter().any(|voters| voters.contains(&node))
            };
            furthest.state.nodes().is_removed(node) && !others().any(counts)
        };
        let removed = self.hosts.iter().filter(|host| host.node().is_some_and(is_removed));
        self.membership_work
            .host_actions
            .borrow_mut()
            .extend(removed.map(|host| HostAction::Stop(host.number)));
    }

    /// Checks everything once more, when nothing is under way.
    fn finish(&mut self) -> anyhow::Result<()> {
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

    /// Lets the program go on alone, until its interludes are over.
    fn play_interludes(&mut self) -> anyhow::Result<()> {
        if self.shop.interludes.is_empty() {
            return Ok(());
        }
        self.wait_until_whole()?;
        // The other invariants assume one log, and no days between two ticks.
        self.invariants = invariant::of_programs();
        // Ticks are faster without these.
        let operators = (0..OPERATORS).map(|number| format!("operator{number}"));
        for host in clients()
            .chain(operators)
            .chain(["phones", "deputy", "source", "office"].map(str::to_owned))
        {
            self.sim.crash(host.as_str());
        }
        self.shop.is_healed.set(true);
        for _ in 0..INTERLUDE_TICKS {
            self.now += self.shop.leap.take();
            self.tick().with_context(|| format!("in the interludes {:?}", self.shop.interludes))?;
            if self.shop.is_done.get() {
                return Ok(());
            }
        }
        bail!("the program gets no answer in {:?}: {}", self.shop.interludes, self.describe())
    }

    fn count(&self, code: Code) -> usize {
        let history = self.history.borrow();
        let replies = history.events.iter();
        replies.filter(|event| matches!(event, Event::Replied(_, of) if *of == code)).count()
    }

    /// Counts the logins that were sent after an event and accepted.
    fn accepted_since(&self, event: usize) -> usize {
        let history = self.history.borrow();
        let accepted = history.events.iter().skip(event).filter(|one| match one {
            Event::Replied(login, Code::AccessAccept) => history.logins[*login].sent > event,
            _ => false,
        });
        accepted.count()
    }

    /// Whether each node has made a change, and has answered a read, that were requested after an
    /// event.
    fn all_serve_since(&self, event: usize) -> bool {
        let history = self.history.borrow();
        let serves = |host: usize, version: bool| {
            history.changes.iter().any(|change| {
                let is_done =
                    matches!(change.ended, Some(End::Done(of)) if of.is_some() == version);
                change.host == host && change.invoked > event && is_done
            })
        };
        let members = self.hosts.iter().filter(|host| host.node().is_some());
        members.into_iter().all(|host| serves(host.number, true) && serves(host.number, false))
    }

    /// Describes all hosts.
    fn describe(&self) -> String {
        let mut text = Vec::new();
        for host in self.hosts.iter() {
            let Some(node) = host.node() else { continue };
            let running = host.running.borrow();
            let Some(handles) = running.as_ref() else {
                text.push(format!("{} (node {node}) is down", host.name));
                continue;
            };
            let status = handles.cluster.status();
            text.push(format!(
                "{} (node {node}) is {:?} of term {}, applied {}, ready {}: {:?}",
                host.name,
                status.role,
                status.term,
                status.applied.unwrap_or(0),
                host.is_ready.get(),
                status.unready()
            ));
        }
        let leaders = self.nodes.iter().filter(|seen| seen.role == Role::Leader).count();
        let voters = self.hosts.iter().find_map(|host| host.configurations());
        format!(
            "{leaders} leaders, voters {voters:?}, tasks {:?}, busy {}; {}",
            self.membership_work.tasks,
            self.membership_work.is_busy.get(),
            text.join("; ")
        )
    }

    fn report(&self, heal_ticks: u64, acted: BTreeMap<Fault, u64>) -> Report {
        let [accepted, refused] =
            [Code::AccessAccept, Code::AccessReject].map(|code| self.count(code));
        let history = self.history.borrow();
        let acknowledged =
            history.changes.iter().filter(|change| matches!(change.ended, Some(End::Done(_))));
        let is_raced = |login: &&Login| history.people[login.person].class == Class::Raced;
        let raced = history.logins.iter().filter(is_raced);
        let [in_app, in_call, in_burst] =
            [Class::Asked, Class::Called, Class::Bursting].map(|class| {
                let accepted = history.events.iter().filter(|event| match event {
                    Event::Replied(login, Code::AccessAccept) => {
                        history.people[history.logins[*login].person].class == class
                    }
                    _ => false,
                });
                accepted.count()
            });
        let reached = history.events.iter().filter(|event| matches!(event, Event::Reached(..)));
        Report {
            trace: data_encoding::HEXLOWER.encode(&self.trace.digest.clone().finalize()[..8]),
            ticks: self.ticks,
            logins: [history.logins.len(), accepted, refused],
            raced: raced.count(),
            binds: [history.logins.iter().filter(|login| login.is_bind).count(), in_burst],
            races_won: [true, false].map(|is_bind| history.races_won(is_bind)),
            approved: [in_app, in_call],
            reached: reached.count(),
            interludes: self.shop.interludes.iter().map(|one| format!("{one:?}")).collect(),
            replies: history.replies.len(),
            installed: self.installed,
            changes: acknowledged.count(),
            entries: self.nodes.iter().map(|seen| seen.applied).max().unwrap_or(0),
            terms: self.terms,
            churn: self.membership_work.done.get(),
            heal_ticks,
            acted,
        }
    }
}
