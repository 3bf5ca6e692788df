//! Causes faults, and ends them.
//!
//! * `link`: the faults of links
//! * `membership_changes`: nodes that are added, removed and replaced

pub(crate) mod link;
pub(crate) mod membership_changes;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use turmoil::Sim;

use crate::environment::entropy;
use crate::environment::host::{Host, all_vote};
use crate::fault::link::{Direction, LinkFault, Links, between, towards};
use crate::fault::membership_changes::{MembershipWork, Task};
use crate::scenario::{Fault, Scenario};
use watchword_cluster::Role;

/// A fault that is under way.
struct ActiveFault {
    until: Duration,
    undo: Undo,
}

/// How to undo a fault.
#[derive(Debug)]
enum Undo {
    Start(Vec<usize>),
    Mend(Vec<Direction>, LinkFault),
    Clock(usize, i64),
    Nothing,
}

/// A host whose power fails again while its node catches up, which is when the node is most
/// vulnerable.
struct RepeatedCrash {
    host: usize,
    /// The last entry of its log when it was started again.
    last: Option<u64>,
    /// When the power fails, which is known as soon as the log has grown.
    at: Option<Duration>,
}

/// Causes faults and ends them.
pub(crate) struct Nemesis {
    hosts: Rc<Vec<Rc<Host>>>,
    /// The clients' hosts, by name.
    clients: Vec<String>,
    membership_work: Rc<MembershipWork>,
    scenario: Scenario,
    random: Rng,
    next: Duration,
    links: Links,
    active: Vec<ActiveFault>,
    /// Hosts that are started again and will lose their power once more.
    again: Vec<RepeatedCrash>,
    /// How often each fault has occurred.
    pub(crate) acted: BTreeMap<Fault, u64>,
    /// What it has done since the last report.
    pub(crate) news: Vec<String>,
}

impl Nemesis {
    /// Causes only the faults that `scenario` allows.
    pub(crate) fn new(
        scenario: &Scenario,
        hosts: Rc<Vec<Rc<Host>>>,
        clients: Vec<String>,
        membership_work: Rc<MembershipWork>,
    ) -> Self {
        Self {
            hosts,
            clients,
            membership_work,
            scenario: scenario.clone(),
            random: Rng::with_seed(scenario.seed ^ 0x6e65_6d65_7369_7300),
            next: Duration::ZERO,
            links: Links::new(scenario.latency),
            active: Vec::new(),
            again: Vec::new(),
            acted: BTreeMap::new(),
            news: Vec::new(),
        }
    }

    /// Moves the hosts as far apart as the scenario says. The nodes are not told.
    pub(crate) fn spread(&mut self, sim: &mut Sim<'_>) {
        for &((one, other), route) in &self.scenario.routes {
            let ends = (self.hosts[one].name.clone(), self.hosts[other].name.clone());
            self.links.lay(sim, ends, route);
        }
    }

    /// Whether the link between two hosts has carried every message since the time `since`.
    pub(crate) fn is_sound(&self, one: usize, other: usize, since: Duration) -> bool {
        self.links.is_sound(&self.hosts[one].name, &self.hosts[other].name, since)
    }

    /// Cuts the power of the leader, and of as many other nodes as the cluster can lose, until
    /// [`heal`](Self::heal).
    pub(crate) fn lose_minority(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let (mut lost, leader) = (self.running(), self.leader());
        self.random.shuffle(&mut lost);
        lost.sort_by_key(|host| Some(*host) != leader);
        lost.truncate(lost.len().saturating_sub(1) / 2);
        self.cut_power(sim, now, &lost);
    }

    /// Cuts the power of hosts until [`heal`](Self::heal).
    pub(crate) fn cut_power(&mut self, sim: &mut Sim<'_>, now: Duration, hosts: &[usize]) {
        self.crash(sim, now, hosts);
        self.tell(format!("{hosts:?} fail"));
        self.active.push(ActiveFault { until: Duration::MAX, undo: Undo::Start(hosts.to_vec()) });
    }

    /// Applies `fault` to all links between two groups of hosts until [`heal`](Self::heal).
    pub(crate) fn separate(
        &mut self,
        sim: &mut Sim<'_>,
        one: &[usize],
        other: &[usize],
        fault: LinkFault,
    ) {
        self.tell(format!("{fault:?} between {one:?} and {other:?}"));
        let undo = self.link_fault(sim, between(&self.names(one), &self.names(other)), fault);
        self.active.extend(undo.map(|undo| ActiveFault { until: Duration::MAX, undo }));
    }

    /// Ends the faults that are over at `now`, and begins new ones that are due.
    pub(crate) fn act(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let (due, active) = self.active.drain(..).partition(|active| active.until <= now);
        self.active = active;
        let due: Vec<ActiveFault> = due;
        for active in due {
            let undone = active.undo;
            if let Undo::Start(hosts) = &undone {
                self.watch(hosts);
            }
            self.undo(sim, undone);
        }
        self.strike(sim, now);
        if now < self.next {
            return;
        }
        let pause = u64::try_from(self.scenario.pause.as_millis()).unwrap_or(1_000);
        self.next = now + Duration::from_millis(self.random.u64(pause / 2..pause * 2));
        let Some(fault) = self.random.choice(self.scenario.faults.clone()) else { return };
        if let Some(undo) = self.begin(sim, now, fault) {
            *self.acted.entry(fault).or_default() += 1;
            // A clock may also stay wrong.
            let stays = matches!(undo, Undo::Clock(..)) && self.random.u8(0..100) < 25;
            let lasts = Duration::from_millis(self.random.u64(100..3_000));
            let until = if stays { Duration::MAX } else { now + lasts };
            self.tell(format!("{fault:?} {undo:?} until {until:?}"));
            self.active.push(ActiveFault { until, undo });
        }
    }

    /// Chooses some of the hosts that are started: they will lose their power again.
    fn watch(&mut self, hosts: &[usize]) {
        for &host in hosts {
            if self.random.bool() {
                self.again.push(RepeatedCrash { host, last: None, at: None });
            }
        }
    }

    /// Cuts the power of the hosts that are due.
    fn strike(&mut self, sim: &mut Sim<'_>, now: Duration) {
        // At a random moment within the first groups of entries that the node writes.
        let groups = 3 * u64::try_from(self.scenario.sync.as_millis()).unwrap_or(1);
        let mut due = Vec::new();
        let running = self.running();
        for again in self.again.iter_mut().filter(|again| running.contains(&again.host)) {
            let last = self.hosts[again.host].disk.borrow().bounds().1;
            if last > *again.last.get_or_insert(last) && again.at.is_none() {
                again.at = Some(now + Duration::from_millis(self.random.u64(0..=groups)));
            }
            due.extend(again.at.filter(|at| *at <= now).map(|_| again.host));
        }
        self.again.retain(|again| !due.contains(&again.host));
        due.dedup();
        if !due.is_empty() {
            self.crash(sim, now, &due);
            let until = now + Duration::from_millis(self.random.u64(20..400));
            self.tell(format!("{due:?} fail again until {until:?}"));
            self.active.push(ActiveFault { until, undo: Undo::Start(due) });
        }
    }

    /// Ends all faults.
    pub(crate) fn heal(&mut self, sim: &mut Sim<'_>) {
        self.again.clear();
        for active in std::mem::take(&mut self.active) {
            self.undo(sim, active.undo);
        }
    }

    fn tell(&mut self, what: String) {
        tracing::info!("{what}");
        self.news.push(what);
    }

    /// Returns the hosts that have a node, running or not.
    fn members(&self) -> Vec<usize> {
        let hosts = self.hosts.iter().filter(|host| host.node().is_some());
        hosts.map(|host| host.number).collect()
    }

    fn running(&self) -> Vec<usize> {
        let hosts = self.hosts.iter().filter(|host| host.cluster().is_some());
        hosts.map(|host| host.number).collect()
    }

    fn leader(&self) -> Option<usize> {
        let mut leaders: Vec<_> = self
            .hosts
            .iter()
            .filter_map(|host| {
                let status = host.cluster()?.status();
                (status.role == Role::Leader).then_some((status.term, host.number))
            })
            .collect();
        leaders.sort_unstable();
        leaders.last().map(|(_, host)| *host)
    }

    fn names(&self, hosts: &[usize]) -> Vec<String> {
        hosts.iter().map(|&host| self.hosts[host].name.clone()).collect()
    }

    /// Splits the members into two groups at random. Neither is empty.
    fn split(&mut self) -> Option<[Vec<String>; 2]> {
        let mut members = self.members();
        self.random.shuffle(&mut members);
        let at = self.random.usize(1..members.len().max(2));
        let rest = members.split_off(at.min(members.len()));
        (!rest.is_empty()).then(|| [self.names(&members), self.names(&rest)])
    }

    /// Chooses two members, and returns the link between them, in both directions.
    fn pair(&mut self) -> Option<Vec<Direction>> {
        let mut members = self.members();
        self.random.shuffle(&mut members);
        let (one, other) = (members.first()?, members.get(1)?);
        Some(between(&self.names(&[*one]), &self.names(&[*other])))
    }

    /// Chooses a client and some members, and returns the links between them that fail.
    fn link_of_client(&mut self) -> Option<Vec<Direction>> {
        let client = self.random.choice(self.clients.clone())?;
        let mut members = self.members();
        self.random.shuffle(&mut members);
        members.truncate(self.random.usize(1..=members.len().max(1)));
        let (client, members) = ([client], self.names(&members));
        Some(match self.random.u8(0..3) {
            0 => towards(&client, &members),
            1 => towards(&members, &client),
            _ => between(&client, &members),
        })
    }

    /// Applies `link_fault` to these links.
    fn link_fault(
        &mut self,
        sim: &mut Sim<'_>,
        ways: Vec<Direction>,
        link_fault: LinkFault,
    ) -> Option<Undo> {
        self.links.link_fault(sim, &ways, link_fault);
        (!ways.is_empty()).then_some(Undo::Mend(ways, link_fault))
    }

    /// Cuts the power of hosts. Sometimes the network fails with it, so that no peer learns that
    /// its connections have ended.
    fn crash(&mut self, sim: &mut Sim<'_>, now: Duration, hosts: &[usize]) {
        if self.random.bool() {
            let (dark, everybody) = (self.names(hosts), self.names(&self.members()));
            let others: Vec<_> = everybody
                .into_iter()
                .chain(self.clients.clone())
                .filter(|one| !dark.contains(one))
                .collect();
            let ways = between(&dark, &others);
            self.links.link_fault(sim, &ways, LinkFault::Cut);
            let until = now + Duration::from_millis(self.random.u64(100..3_000));
            self.active.push(ActiveFault { until, undo: Undo::Mend(ways, LinkFault::Cut) });
        }
        for &host in hosts {
            self.hosts[host].lose_power(&mut self.random);
            sim.crash(self.hosts[host].name.as_str());
        }
    }

    /// Returns by how many milliseconds the clock of a starting machine is wrong: between two days
    /// and two months.
    fn wrong_day(&mut self) -> i64 {
        let days = self.random.i64(2..60) * if self.random.bool() { 1 } else { -1 };
        days * 24 * 60 * 60 * 1000 + self.random.i64(0..60_000)
    }

    /// Moves a clock forward by `ms`.
    fn set_clock(&mut self, host: usize, ms: i64) -> Undo {
        entropy::add_skew(host, ms);
        Undo::Clock(host, ms)
    }

    /// Begins a fault. Returns how to undo it, or `None` if there is nothing that it can act on.
    fn begin(&mut self, sim: &mut Sim<'_>, now: Duration, fault: Fault) -> Option<Undo> {
        match fault {
            Fault::Crash => {
                let mut running = self.running();
                self.random.shuffle(&mut running);
                let at_once = self.random.usize(1..=running.len().div_ceil(2).max(1));
                running.truncate(at_once);
                self.crash(sim, now, &running);
                (!running.is_empty()).then_some(Undo::Start(running))
            }
            Fault::CrashAll => {
                let running = self.running();
                self.crash(sim, now, &running);
                (!running.is_empty()).then_some(Undo::Start(running))
            }
            Fault::Partition => {
                let [one, other] = self.split()?;
                self.link_fault(sim, between(&one, &other), LinkFault::Cut)
            }
            Fault::OneWay => {
                let [one, other] = self.split()?;
                self.link_fault(sim, towards(&one, &other), LinkFault::Cut)
            }
            Fault::IsolateLeader => {
                let leader = self.leader()?;
                let mut others = self.members();
                others.retain(|host| *host != leader);
                self.link_fault(
                    sim,
                    between(&self.names(&[leader]), &self.names(&others)),
                    LinkFault::Cut,
                )
            }
            Fault::Clients => {
                let ways = self.link_of_client()?;
                let slow = Duration::from_millis(self.random.u64(20..1_500));
                let link_fault = self.random.choice([
                    LinkFault::Cut,
                    LinkFault::Lossy,
                    LinkFault::Slow(slow),
                ])?;
                self.link_fault(sim, ways, link_fault)
            }
            Fault::Hold => {
                let [one, other] = self.split()?;
                self.link_fault(sim, towards(&one, &other), LinkFault::Held)
            }
            Fault::Slow => {
                let ways = self.pair()?;
                let slow = Duration::from_millis(self.random.u64(20..400));
                self.link_fault(sim, ways, LinkFault::Slow(slow))
            }
            Fault::Loss => {
                let ways = self.pair()?;
                self.link_fault(sim, ways, LinkFault::Lossy)
            }
            Fault::Skew => {
                let host = self.random.choice(self.members())?;
                let ms = self.random.i64(-4_000..4_000);
                Some(self.set_clock(host, ms))
            }
            Fault::Jump => {
                // One at a time: while most voters have the right time, a node that asks them gets
                // the right time.
                let is_off = |active: &ActiveFault| matches!(active.undo, Undo::Clock(..));
                let host = self.random.choice(self.members())?;
                if self.active.iter().any(is_off) {
                    return None;
                }
                let ms = self.random.i64(-900_000..900_000);
                Some(self.set_clock(host, ms))
            }
            Fault::Astray => {
                let is_off = |active: &ActiveFault| matches!(active.undo, Undo::Clock(..));
                if self.active.iter().any(is_off) {
                    return None;
                }
                let running = self.running();
                self.crash(sim, now, &running);
                // All clocks show the same wrong day, as on machines without a battery, or each
                // shows another one.
                let alike = self.random.bool().then(|| self.wrong_day());
                for host in self.members() {
                    let ms = alike.unwrap_or_else(|| self.wrong_day());
                    let undo = self.set_clock(host, ms);
                    let until = now + Duration::from_millis(self.random.u64(2_000..7_000));
                    self.active.push(ActiveFault { until, undo });
                }
                (!running.is_empty()).then_some(Undo::Start(running))
            }
            Fault::Churn => {
                if !self.membership_work.is_clear() {
                    return None;
                }
                let members = self.members();
                let spare = self.hosts.iter().find(|host| host.node().is_none());
                let task = match spare {
                    Some(spare) if members.len() <= self.scenario.nodes => Task::Add(spare.number),
                    _ if members.len() > 3 => Task::Remove(self.random.choice(members)?),
                    _ => return None,
                };
                self.membership_work.tasks.borrow_mut().push_back(task);
                Some(Undo::Nothing)
            }
            Fault::Wipe => {
                // Only one at a time, and only while no other node is missing: nobody can restore
                // what a majority has lost.
                let members = self.members();
                if !self.membership_work.is_clear() || members.len() < 3 || !all_vote(&self.hosts) {
                    return None;
                }
                let host = self.random.choice(members)?;
                let node = self.hosts[host].node()?;
                self.crash(sim, now, &[host]);
                self.hosts[host].wipe();
                self.membership_work.tasks.borrow_mut().push_back(Task::Replace(host, node));
                Some(Undo::Nothing)
            }
            Fault::Transfer => {
                let host = self.hosts[self.leader()?].clone();
                // The leader hands over by itself; nothing here waits for it.
                host.spawn(async move |node| drop(node.cluster.transfer(None).await))?;
                Some(Undo::Nothing)
            }
        }
    }

    fn undo(&mut self, sim: &mut Sim<'_>, undo: Undo) {
        self.tell(format!("no more {undo:?}"));
        match undo {
            Undo::Start(hosts) => {
                for host in hosts {
                    // Meanwhile the node may have been wiped, removed or started.
                    let one = &self.hosts[host];
                    if one.cluster().is_none() && one.node().is_some() {
                        sim.bounce(one.name.as_str());
                    }
                }
            }
            Undo::Mend(ways, link_fault) => self.links.mend(sim, &ways, link_fault),
            Undo::Clock(host, ms) => entropy::add_skew(host, -ms),
            Undo::Nothing => {}
        }
    }
}
