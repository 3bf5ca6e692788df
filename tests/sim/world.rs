//! One run: create everything, cause faults, check after every tick, heal, and check again.
//! Then the cluster loses a minority, and must go on without it.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use tempfile::TempDir;
use watchword_radius::packet::Code;

use crate::driver::Driver;
use crate::environment::distance::{self, patience};
use crate::environment::entropy;
use crate::environment::host::all_vote;
use crate::fault::Nemesis;
use crate::fault::membership_changes::{self, HostAction, Task};
use crate::history::{Class, End, Event, Login};
use crate::invariant;
use crate::observe::NodeObservation;
use crate::panics;
use crate::peer::directory::{self, CORP};
use crate::peer::provider::{self, CARRIER};
use crate::progress::Progress;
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
    driver: Driver<'a>,
    flags: Rc<RunFlags>,
    shop: Rc<Shop>,
    is_set_up: Rc<Cell<bool>>,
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
    let mut nemesis = Nemesis::new(
        scenario,
        world.driver.hosts.clone(),
        clients,
        world.driver.membership_work.clone(),
    );
    nemesis.spread(&mut world.driver.sim);
    let mut progress = Progress::default();
    for _ in 0..scenario.ticks {
        nemesis.act(&mut world.driver.sim, world.driver.now);
        for what in nemesis.news.drain(..) {
            world.driver.record(&what)?;
        }
        world.driver.tick()?;
        let is_sound = |one, other, since| nemesis.is_sound(one, other, since);
        let checked = progress.check(world.driver.now, &world.driver.nodes, is_sound);
        checked.map_err(|what| anyhow!("a majority decides: {what}"))?;
    }
    nemesis.heal(&mut world.driver.sim);
    let heal_ticks = world.heal()?;
    world.driver.finish()?;
    let report = world.report(heal_ticks, nemesis.acted.clone());
    // Before interludes the lost nodes must come back, which takes time. Close nodes are spared that.
    if world.shop.interludes.is_empty() || !scenario.routes.is_empty() {
        nemesis.lose_minority(&mut world.driver.sim, world.driver.now);
        world.fail_over()?;
        nemesis.heal(&mut world.driver.sim);
    }
    world.play_interludes()?;
    Ok(report)
}

impl World<'_> {
    fn new(scenario: &Scenario, trace: Option<&Path>, dir: TempDir) -> anyhow::Result<Self> {
        let mut driver = Driver::new(scenario, TICK, trace, dir)?;
        let (hosts, history) = (driver.hosts.clone(), driver.history.clone());
        let (setup, membership_work) = (driver.setup.clone(), driver.membership_work.clone());
        let sim = &mut driver.sim;
        let flags = Rc::new(RunFlags::default());
        flags.is_over.set(true);
        let is_set_up = Rc::new(Cell::new(false));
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
        Ok(Self { driver, flags, shop, is_set_up })
    }

    /// Creates the cluster. Then the clients begin.
    fn set_up(&mut self) -> anyhow::Result<()> {
        for _ in 0..SETUP_TICKS {
            self.driver.tick()?;
            if self.is_set_up.get() && self.driver.membership_work.is_clear() && self.is_whole() {
                self.driver.membership_work.done.set((0, 0));
                self.flags.is_over.set(false);
                return Ok(());
            }
        }
        bail!("the cluster is not made after {SETUP_TICKS} ticks: {}", self.driver.describe())
    }

    /// Whether every node is ready, and all have applied the same entries.
    fn is_whole(&self) -> bool {
        all_vote(&self.driver.hosts) && self.driver.is_level()
    }

    /// Ends all faults. The cluster must become healthy, and let users log in. Returns how many
    /// ticks that took.
    fn heal(&mut self) -> anyhow::Result<u64> {
        // Start the hosts that are down, whichever fault has stopped them.
        for host in self.driver.hosts.clone().iter() {
            if host.running.borrow().is_none() && host.node().is_some() {
                self.driver.sim.bounce(host.name.as_str());
            }
        }
        self.flags.is_calm.set(true);
        let healed = self.driver.history.borrow_mut().note(Event::Healed);
        let ticks = ticks(HEAL + patience(Duration::ZERO) * HEAL_CHANGES);
        for tick in 0..ticks {
            self.driver.tick()?;
            self.retire();
            let is_served = self.driver.accepted_since(healed) >= ACCEPTS_AFTER_HEALING;
            if is_served && self.driver.membership_work.is_clear() && self.all_serve_since(healed) {
                self.flags.is_over.set(true);
                if self.is_whole() {
                    return Ok(tick);
                }
            }
        }
        bail!(
            "the cluster has not healed after {ticks} ticks; {} logins were accepted: {}",
            self.driver.accepted_since(healed),
            self.driver.describe()
        )
    }

    /// The nodes that are left must all become ready, and let users log in.
    fn fail_over(&mut self) -> anyhow::Result<()> {
        // Distant nodes get no logins at first: entries would hide that heartbeats fail.
        for _ in 0..ticks(QUIET_MAX.min(patience(Duration::ZERO) * 2)) {
            self.driver.tick()?;
        }
        let lost = self.driver.history.borrow().events.len();
        self.flags.is_over.set(false);
        // The clients' requests to the lost nodes take their time, too.
        let ticks = ticks(patience(patience(FAILOVER)));
        for _ in 0..ticks {
            self.driver.tick()?;
            let are_ready =
                self.driver.nodes.iter().all(|seen| self.driver.hosts[seen.host].is_ready.get());
            if are_ready && self.driver.accepted_since(lost) >= ACCEPTS_AFTER_HEALING {
                self.flags.is_over.set(true);
                return Ok(());
            }
        }
        bail!(
            "a majority decides: {} logins were accepted in {ticks} ticks without a minority: {}",
            self.driver.accepted_since(lost),
            self.driver.describe()
        )
    }

    /// Waits until nodes that were started again have caught up.
    fn wait_until_whole(&mut self) -> anyhow::Result<()> {
        for _ in 0..ticks(patience(patience(HEAL))) {
            if self.is_whole() {
                return Ok(());
            }
            self.driver.tick()?;
        }
        bail!("the lost nodes have not come back: {}", self.driver.describe())
    }

    /// Stops the hosts of removed nodes as soon as no other node counts them as members. The
    /// task that removes a node does not do it if the answer was lost.
    fn retire(&mut self) {
        let Some(furthest) = self.driver.nodes.iter().max_by_key(|seen| seen.applied) else {
            return;
        };
        let is_removed = |node| {
            let others = || self.driver.nodes.iter().filter(|seen| seen.node != node);
            let counts = |seen: &NodeObservation| {
                seen.configurations.iter().any(|voters| voters.contains(&node))
            };
            furthest.state.nodes().is_removed(node) && !others().any(counts)
        };
        let removed = self.driver.hosts.iter().filter(|host| host.node().is_some_and(is_removed));
        self.driver
            .membership_work
            .host_actions
            .borrow_mut()
            .extend(removed.map(|host| HostAction::Stop(host.number)));
    }

    /// Lets the program go on alone, until its interludes are over.
    fn play_interludes(&mut self) -> anyhow::Result<()> {
        if self.shop.interludes.is_empty() {
            return Ok(());
        }
        self.wait_until_whole()?;
        // The other invariants assume one log, and no days between two ticks.
        self.driver.invariants = invariant::of_programs();
        // Ticks are faster without these.
        let operators = (0..OPERATORS).map(|number| format!("operator{number}"));
        for host in clients()
            .chain(operators)
            .chain(["phones", "deputy", "source", "office"].map(str::to_owned))
        {
            self.driver.sim.crash(host.as_str());
        }
        self.shop.is_healed.set(true);
        for _ in 0..INTERLUDE_TICKS {
            self.driver.now += self.shop.leap.take();
            self.driver
                .tick()
                .with_context(|| format!("in the interludes {:?}", self.shop.interludes))?;
            if self.shop.is_done.get() {
                return Ok(());
            }
        }
        bail!(
            "the program gets no answer in {:?}: {}",
            self.shop.interludes,
            self.driver.describe()
        )
    }

    fn count(&self, code: Code) -> usize {
        let history = self.driver.history.borrow();
        let replies = history.events.iter();
        replies.filter(|event| matches!(event, Event::Replied(_, of) if *of == code)).count()
    }

    /// Whether each node has made a change, and has answered a read, that were requested after an
    /// event.
    fn all_serve_since(&self, event: usize) -> bool {
        let history = self.driver.history.borrow();
        let serves = |host: usize, version: bool| {
            history.changes.iter().any(|change| {
                let is_done =
                    matches!(change.ended, Some(End::Done(of)) if of.is_some() == version);
                change.host == host && change.invoked > event && is_done
            })
        };
        let members = self.driver.hosts.iter().filter(|host| host.node().is_some());
        members.into_iter().all(|host| serves(host.number, true) && serves(host.number, false))
    }

    fn report(&self, heal_ticks: u64, acted: BTreeMap<Fault, u64>) -> Report {
        let [accepted, refused] =
            [Code::AccessAccept, Code::AccessReject].map(|code| self.count(code));
        let history = self.driver.history.borrow();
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
            trace: self.driver.trace_digest(),
            ticks: self.driver.ticks,
            logins: [history.logins.len(), accepted, refused],
            raced: raced.count(),
            binds: [history.logins.iter().filter(|login| login.is_bind).count(), in_burst],
            races_won: [true, false].map(|is_bind| history.races_won(is_bind)),
            approved: [in_app, in_call],
            reached: reached.count(),
            interludes: self.shop.interludes.iter().map(|one| format!("{one:?}")).collect(),
            replies: history.replies.len(),
            installed: self.driver.installed,
            changes: acknowledged.count(),
            entries: self.driver.nodes.iter().map(|seen| seen.applied).max().unwrap_or(0),
            terms: self.driver.terms,
            churn: self.driver.membership_work.done.get(),
            heal_ticks,
            acted,
        }
    }
}
