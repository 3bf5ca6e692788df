//! The nodes of a test, and its clock.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::oneshot;
use tokio::task::spawn_local;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use turmoil::Sim;
use watchword_admin::BackgroundTask;
use watchword_cluster::{ReadError, Role, Status, recover_in_memory};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::gap::{Gap, GapCause};
use watchword_core::node::FOUNDER;
use watchword_sim::cluster_setup::{ClusterSetup, Placement, admit_as, place_founder, wait_until};
use watchword_sim::environment::entropy;
use watchword_sim::environment::host::{self, Handles, Host, all_vote};
use watchword_sim::maintenance::Backup;

use super::counters::Counters;
use super::drive::TICK;
use super::routers::Routers;
use super::server::company::Company;
use super::server::disconnect::DisconnectPorts;

/// How long a disk takes to sync, and the number of entries between two snapshots.
const SYNC: Duration = Duration::from_millis(1);
const SNAPSHOT_AFTER: u64 = 10_000;
/// How long the nodes take to agree on the time after their clocks have jumped, and how far the
/// clocks jump at once. A node distrusts a jump of more than a day.
const AGREEING: Duration = Duration::from_millis(2_500);
const LEAP_MAX: Duration = Duration::from_secs(23 * 60 * 60);
/// The voters of a new cluster count as chosen when they have not changed for this long.
const STEADY: Duration = Duration::from_secs(2);

/// Something that only the code that drives the simulation can do, between two ticks.
type DriverAction = Box<dyn FnOnce(&mut Sim<'static>)>;
/// Something that a node does.
type Work<T> = Box<dyn FnOnce(Handles) -> Pin<Box<dyn Future<Output = T>>>>;

/// Everything around the test.
pub(super) struct World {
    pub(super) hosts: Vec<Rc<Host>>,
    pub(super) setup: ClusterSetup,
    /// What the driver of the simulation must do next.
    pub(super) driver_actions: RefCell<Vec<DriverAction>>,
    /// How far the clocks have jumped in all.
    pub(super) leapt: Cell<Duration>,
    /// Whether the only node is in [time-lapse mode](Scene::begin_time_lapse).
    pub(super) is_time_lapse: Cell<bool>,
    /// The numbers of the nodes that are cut off.
    pub(super) cut_off: RefCell<BTreeSet<usize>>,
    /// The routers of running nodes, by the node's number.
    pub(super) routers: RefCell<BTreeMap<usize, Rc<Routers>>>,
    pub(super) counters: Counters,
    pub(super) company: Company,
    pub(super) disconnect_ports: DisconnectPorts,
}

impl World {
    /// Makes hosts for `nodes` nodes, none of which runs yet.
    pub(super) fn new(nodes: usize, dir: &Path, counters: Counters) -> Self {
        let company = Company::default();
        let host = |number| {
            let host = Host::new(number, SYNC, SNAPSHOT_AFTER);
            host.people_reader.replace(Some(Arc::new(company.clone())));
            Rc::new(host)
        };
        Self {
            hosts: (0..nodes).map(host).collect(),
            setup: ClusterSetup::new(dir).expect("an authority"),
            driver_actions: RefCell::default(),
            leapt: Cell::default(),
            is_time_lapse: Cell::new(false),
            cut_off: RefCell::default(),
            routers: RefCell::default(),
            counters,
            company,
            disconnect_ports: DisconnectPorts::default(),
        }
    }
}

/// The place of a test: one node, the other nodes, and the world around them.
#[derive(Clone)]
pub(crate) struct Scene {
    pub(super) world: Rc<World>,
    /// The number of this scene's node.
    pub(super) at: usize,
}

impl Scene {
    pub(super) fn of(world: Rc<World>) -> Self {
        Self { world, at: 0 }
    }

    /// The same scene at another node, counted from zero.
    pub(crate) fn node(&self, number: usize) -> Self {
        Self { world: self.world.clone(), at: number }
    }

    /// Returns a scene for each node.
    pub(crate) fn nodes(&self) -> Vec<Self> {
        (0..self.world.hosts.len()).map(|number| self.node(number)).collect()
    }

    /// The number of this scene's node.
    pub(crate) fn number(&self) -> usize {
        self.at
    }

    pub(super) fn host(&self) -> &Rc<Host> {
        &self.world.hosts[self.at]
    }

    /// Whether the cluster has the newest feature level.
    pub(crate) fn is_upgraded(&self) -> bool {
        self.world.setup.feature_level == FEATURE_LEVEL
    }

    /// Creates the cluster. Without `placements`, no node has a site, and all vote.
    pub(super) async fn set_up(&self, placements: &[Placement]) {
        let World { hosts, setup, .. } = &*self.world;
        setup.appoint(&hosts[0], FOUNDER).expect("appointed");
        self.start(&hosts[0]).await;
        setup.found(&hosts[0]).await.expect("a cluster");
        if let Some(&placement) = placements.first() {
            place_founder(&hosts[0], placement).await.expect("it has its place");
        }
        for host in &hosts[1..] {
            let placement = placements.get(host.number).copied().unwrap_or_default();
            let node = loop {
                match admit_as(&hosts[0], host, 0, placement).await.expect("it is admitted") {
                    Some(node) => break node,
                    None => sleep(TICK).await,
                }
            };
            match placement.is_witness {
                true => setup.appoint_witness(host, node).expect("appointed"),
                false => setup.appoint(host, node).expect("appointed"),
            }
            self.start(host).await;
            if placements.is_empty() {
                wait_until(|| all_vote(hosts)).await.expect("it votes");
            }
        }
        if !placements.is_empty() {
            wait_until(|| hosts.iter().all(|host| host.is_ready.get())).await.expect("all join");
            self.wait_for_steady_voters().await;
        }
        self.settle().await;
    }

    /// Waits until the voters, as this node knows them, have not changed for a while.
    async fn wait_for_steady_voters(&self) {
        for _ in 0..20 {
            let before = self.host().configurations();
            sleep(STEADY).await;
            if self.host().configurations() == before {
                return;
            }
        }
        panic!("the voters keep changing: {:?}", self.host().configurations());
    }

    /// Returns the status of this node's replica, also of a witness.
    pub(crate) fn replica_status(&self) -> Status {
        self.host().cluster().expect("the node runs").status()
    }

    async fn start(&self, host: &Rc<Host>) {
        let (host, name) = (host.clone(), host.name.clone());
        let ports = self.disconnect_ports();
        self.drive(move |sim| sim.host(name, move || software(host.clone(), ports.clone()))).await;
    }

    /// Has the driver of the simulation do something.
    pub(super) async fn drive<T: 'static>(
        &self,
        act: impl FnOnce(&mut Sim<'static>) -> T + 'static,
    ) -> T {
        let (to, done) = oneshot::channel();
        let hand = move |sim: &mut Sim<'static>| drop(to.send(act(sim)));
        self.world.driver_actions.borrow_mut().push(Box::new(hand));
        done.await.expect("the simulation goes on")
    }

    /// Cuts the power of this node, and starts it again.
    pub(crate) async fn restart(&self) {
        self.kill().await;
        self.power_on().await;
        self.settle().await;
    }

    /// Starts this node after [`kill`](Self::kill). It need not become ready.
    pub(crate) async fn power_on(&self) {
        let name = self.host().name.clone();
        self.drive(move |sim| sim.bounce(name)).await;
        wait_until(|| self.host().cluster().is_some()).await.expect("it starts");
    }

    /// Replaces the data key. Then each running node starts again, without the earlier key.
    pub(crate) async fn rekey(&self) {
        self.run(Handles::rekey).await.expect("a new data key");
        for node in self.nodes().iter().filter(|node| node.host().running.borrow().is_some()) {
            node.run(Handles::retire_keys).await.expect("the earlier key is gone");
            node.restart().await;
        }
    }

    /// Takes a backup.
    pub(crate) async fn backup(&self) -> Backup {
        self.run(Handles::backup).await.expect("a backup")
    }

    /// Destroys all nodes that are not [cut off](Self::cut_off), and restores a cluster of one node
    /// on this scene's host.
    pub(crate) async fn restore(&self, backup: Backup) {
        for node in self.kill_reachable().await {
            node.host().wipe();
        }
        self.world.setup.restore(self.host(), backup).await.expect("it is restored");
        self.power_on().await;
        self.settle().await;
    }

    /// Stops all nodes that are not cut off, and lets this one go on, like `watchword recover`.
    pub(crate) async fn recover(&self) {
        let running = self.host().running.borrow().clone();
        let last_known = running.and_then(|node| node.cluster.state_complete_until());
        self.kill_reachable().await;
        let disk = self.host().disk.borrow().clone();
        let gap = Gap {
            cause: GapCause::Recovery,
            last_known: last_known.unwrap_or_default(),
            stopped_at: Some(watchword_base::clock::now()),
            noticed: watchword_base::clock::now(),
            doubts: Vec::new(),
            source: "data".into(),
        };
        recover_in_memory(&disk, self.node_id(), gap).await.expect("it recovers");
        self.power_on().await;
        self.settle().await;
    }

    /// Cuts the power of all nodes that are not cut off, and returns them.
    pub(super) async fn kill_reachable(&self) -> Vec<Self> {
        let mut nodes = self.nodes();
        nodes.retain(|node| !self.world.cut_off.borrow().contains(&node.at));
        for node in &nodes {
            node.kill().await;
        }
        nodes
    }

    /// Cuts the power of this node for good.
    pub(crate) async fn kill(&self) {
        let (world, host) = (self.world.clone(), self.host().clone());
        self.drive(move |sim| {
            world.routers.borrow_mut().remove(&host.number);
            host.lose_power(&mut fastrand::Rng::with_seed(0));
            sim.crash(host.name.as_str());
        })
        .await;
    }

    /// Waits tick by tick. Requests that are under way continue.
    pub(crate) async fn wait(&self, time: Duration) {
        sleep(time).await;
    }

    /// Lets a long time pass while nothing is under way. The clocks jump over most of it, as the
    /// clock of a machine does after a suspend.
    pub(crate) async fn pass(&self, time: Duration) {
        let mut left = time;
        while left > AGREEING {
            let leap = (left - AGREEING).min(LEAP_MAX);
            self.world.leapt.set(self.world.leapt.get() + leap);
            sleep(AGREEING).await;
            self.settle().await;
            left = left.saturating_sub(leap + AGREEING);
        }
        sleep(left).await;
    }

    /// Waits until all running nodes are ready and have applied the same entries, except those
    /// that are [cut off](Self::cut_off).
    pub(crate) async fn settle(&self) {
        if self.world.is_time_lapse.get() {
            return self.wait_until_ready().await;
        }
        let is_settled = || {
            let running = self.world.hosts.iter().filter(|host| host.running.borrow().is_some());
            let running =
                running.filter(|host| !self.world.cut_off.borrow().contains(&host.number));
            let mut applied = running.map(|host| {
                let running = host.running.borrow();
                let status = running.as_ref().map(|node| node.cluster.status());
                status
                    .filter(|status| status.is_ready() || status.drained)
                    .map(|status| status.applied.unwrap_or(0))
            });
            let first = applied.next().flatten();
            first.is_some() && applied.all(|other| other == first)
        };
        let settled = wait_until(is_settled).await;
        settled.unwrap_or_else(|error| {
            let running = self.world.hosts.iter().filter_map(|host| host.running.borrow().clone());
            let reasons: Vec<_> = running.map(|node| node.cluster.status().unready()).collect();
            panic!("the nodes are not ready: {error}: {reasons:?}")
        });
    }

    /// Does something at the node, and waits until the other nodes know the result.
    pub(crate) async fn run<T: 'static, F: Future<Output = T> + 'static>(
        &self,
        work: impl FnOnce(Handles) -> F + 'static,
    ) -> T {
        // In a box, so that the compiler generates the code that runs it only once.
        let work: Work<T> = Box::new(|node| Box::pin(work(node)));
        let done = self.host().run(work).await.expect("the node runs");
        if !self.world.is_time_lapse.get() {
            self.settle().await;
        }
        done
    }

    /// Returns the scene of the leader.
    pub(crate) fn leader(&self) -> Self {
        let leads = |node: &Self| {
            let running = node.host().running.borrow();
            running.as_ref().is_some_and(|node| node.cluster.status().role == Role::Leader)
        };
        self.nodes().into_iter().find(leads).expect("one leads")
    }

    /// Holds back all messages between this node and the others.
    pub(crate) fn fall_silent(&self) {
        let name = |node: &Self| node.host().name.clone();
        let others = self.nodes().into_iter().filter(|other| other.at != self.at);
        others.for_each(|other| turmoil::hold(name(self), name(&other)));
    }

    /// Delivers what [`fall_silent`](Self::fall_silent) has held back, and all later messages.
    pub(crate) fn speak_again(&self) {
        let name = |node: &Self| node.host().name.clone();
        let others = self.nodes().into_iter().filter(|other| other.at != self.at);
        others.for_each(|other| turmoil::release(name(self), name(&other)));
    }

    /// Breaks the connections between this node and `other` without telling them, as a firewall does
    /// that has lost its state. New connections work.
    pub(crate) async fn break_connections_to(&self, other: &Self) {
        let (one, other) = (self.host().name.as_str(), other.host().name.as_str());
        turmoil::partition(one, other);
        // Each node asks the other once a second, and the simulated network repeats no lost segment.
        sleep(Duration::from_millis(1_500)).await;
        turmoil::repair(one, other);
    }

    /// Makes this node take so long to apply each entry.
    pub(crate) fn set_entry_time(&self, time: Duration) {
        self.host().set_entry_time(time);
    }

    /// Stops this node's disk, or lets it continue.
    pub(crate) fn hang_disk(&self, hangs: bool) {
        self.host().disk.borrow().hang(hangs);
    }

    /// Puts this node's clock ahead.
    pub(crate) fn put_ahead(&self, by: Duration) {
        entropy::add_skew(self.at, i64::try_from(by.as_millis()).expect("some seconds"));
    }

    /// Puts this node's clock back.
    pub(crate) fn put_back(&self, by: Duration) {
        entropy::add_skew(self.at, -i64::try_from(by.as_millis()).expect("some seconds"));
    }

    /// Waits until this node knows everything that was decided before.
    pub(crate) async fn catch_up(&self) -> Result<(), ReadError> {
        let work: Work<_> = Box::new(|node| Box::pin(async move { node.cluster.catch_up().await }));
        self.host().run(work).await.expect("the node runs")
    }

    /// Returns the number of entries in the node's log.
    pub(crate) fn entries(&self) -> u64 {
        let running = self.host().running.borrow();
        let status = running.as_ref().expect("the node runs").cluster.status();
        status.last_log.unwrap_or(0)
    }

    /// Returns the sum over all nodes of a counter, by its name in `/metrics`.
    pub(crate) fn counted(&self, name: &str) -> u64 {
        self.world.counters.get(name)
    }

    /// Returns how many packets the nodes have dropped for `cause`.
    pub(crate) fn dropped(&self, cause: &str) -> u64 {
        self.counted(&format!("watchword_radius_dropped_total{{cause=\"{cause}\"}}"))
    }
}

/// Runs a node, together with the background work that the product does besides answering.
async fn software(host: Rc<Host>, ports: DisconnectPorts) -> turmoil::Result {
    if host.is_witness() {
        return host::software(host).await;
    }
    let one = host.clone();
    spawn_local(async move {
        let (logins, admin) = loop {
            let running =
                one.running.borrow().as_ref().map(|node| (node.logins.clone(), node.admin.clone()));
            match running {
                Some(parts) => break parts,
                None => sleep(TICK).await,
            }
        };
        let stop = CancellationToken::new();
        let concluding = logins.prompts.clone().conclude_unanswered(stop.clone());
        tokio::join!(
            concluding,
            logins.observations.clone().record_incomplete(stop.clone()),
            join_all(TASKS.map(|task| admin.clone().run(task))),
            logins.observations.gateways.clone().run(stop.clone()),
            admin.disconnector().with_exchange(ports.exchange(one.number)).run(stop.clone()),
            logins.prompts.clone().process_sms_reports(stop)
        );
    });
    host::software(host).await
}

/// The background work of every node in a scene. A test starts what else it needs.
const TASKS: [BackgroundTask; 8] = [
    BackgroundTask::Sync,
    BackgroundTask::SamlKey,
    BackgroundTask::Fingerprints,
    BackgroundTask::Campaigns,
    BackgroundTask::KeyOwners,
    BackgroundTask::Logouts,
    BackgroundTask::LapsedGrants,
    BackgroundTask::Outbox,
];
