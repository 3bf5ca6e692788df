//! A run in which nodes without data start, are cut off and lose their disks.
//!
//! The protocol and its TLS are the product's. A disk is only the number of the cluster that it belongs
//! to. A member admits anybody, also without a quorum, which makes a second cluster more likely.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use anyhow::{anyhow, ensure};
use fastrand::Rng;
use rustls::server::Acceptor;
use tokio::task::spawn_local;
use tokio::time::sleep;
use tokio_rustls::LazyConfigAcceptor;
use turmoil::Sim;
use turmoil::net::TcpListener;
use watchword_bootstrap::{Applicant, Invitation, Peer, Role, Secret, Step};

use crate::environment::entropy;
use crate::environment::host::PEERS;
use crate::environment::net::{SimulatedListener, dial, network};
use crate::panics;
use crate::seeds::Outcome;

const TICK: Duration = Duration::from_millis(25);
const LATENCY: Duration = Duration::from_millis(100);
const PAUSE: Duration = Duration::from_millis(500);
/// The longest time that founding or joining takes.
const WORK_MS: u64 = 1_000;
const FAULTS: usize = 20;
/// The longest time between two faults.
const CALM_TICKS: u64 = 160;
/// Longer than a request to join may stay unanswered at each member.
const HEALING_TICKS: u64 = 12_000;

/// What must have happened in a run of many seeds.
pub(crate) const COVERAGE: [&str; 5] = ["starts", "kills", "wipes", "cuts", "founded-again"];

/// What outlasts the processes.
struct World {
    /// The cluster that each host's data belongs to.
    disks: Vec<Cell<Option<u64>>>,
    founded: Cell<u64>,
    /// Each start draws its delays from the next seed.
    next_seed: Cell<u64>,
}

struct Run {
    sim: Sim<'static>,
    world: Rc<World>,
    random: Rng,
    counts: BTreeMap<String, u64>,
}

/// Runs `seed` from beginning to end.
///
/// # Errors
/// When there are two clusters at once, or the nodes do not form one when the faults have ended.
pub(crate) fn run(seed: u64) -> anyhow::Result<Outcome> {
    panics::watch();
    entropy::simulate(seed);
    let mut run = Run::new(seed)?;
    for _ in 0..FAULTS {
        run.cause_fault();
        for _ in 0..run.random.u64(0..CALM_TICKS) {
            run.tick()?;
        }
    }
    run.heal()?;
    let (nodes, founded) = (run.world.disks.len(), run.world.founded.get());
    run.counts.extend((founded > 1).then(|| ("founded-again".to_owned(), founded - 1)));
    let summary = format!("{nodes} nodes, founded {founded} times, {:?}", run.sim.elapsed());
    Ok(Outcome { counts: run.counts.into_iter().collect(), summary })
}

impl Run {
    /// No host runs yet.
    fn new(seed: u64) -> anyhow::Result<Self> {
        let mut random = Rng::with_seed(seed);
        let nodes = [2, 3, 3, 5][random.usize(0..4)];
        let disks = vec![Cell::new(None); nodes];
        let world =
            Rc::new(World { disks, founded: Cell::new(0), next_seed: Cell::new(seed << 16) });
        let secret = Secret::parse(b"3f9a1c07e5b2d8460a7c91e3b5f2d408")?;
        let address = |host| format!("{}:{PEERS}", name(host));
        let peers: BTreeSet<String> = (0..nodes).map(address).collect();
        let mut sim = network(seed, TICK, LATENCY).build();
        for host in 0..nodes {
            let (peers, secret, world) = (peers.clone(), secret.clone(), world.clone());
            // The last host can always found, so that the run ends with a cluster.
            let is_join_only = host + 1 < nodes && random.u8(0..4) == 0;
            let role = if is_join_only { Role::JoinOnly(String::new()) } else { Role::MayCreate };
            let address = address(host);
            let peer =
                Peer { address, peers, secret, dial: dial(), role, cluster: None, witness: None };
            sim.host(name(host), move || software(host, peer.clone(), world.clone()));
            sim.crash(name(host));
        }
        Ok(Self { sim, world, random, counts: BTreeMap::new() })
    }

    fn cause_fault(&mut self) {
        let nodes = self.world.disks.len();
        let host = self.random.usize(0..nodes);
        match self.random.u8(0..10) {
            0..=2 => {
                self.repair_links();
                (0..nodes).for_each(|host| self.start(host));
            }
            3 => self.start(host),
            4 => {
                self.sim.crash(name(host));
                self.count("kills");
            }
            5 | 6 => {
                let others = (0..nodes).filter(|other| *other != host);
                others.for_each(|other| self.sim.partition(name(host), name(other)));
                self.count("cuts");
            }
            7 => self.wipe(host),
            8 => (0..nodes).filter(|other| *other != host).for_each(|other| self.wipe(other)),
            _ => (0..nodes).for_each(|host| self.wipe(host)),
        }
    }

    fn start(&mut self, host: usize) {
        if !self.sim.is_host_running(name(host)) {
            self.sim.bounce(name(host));
            self.count("starts");
        }
    }

    fn wipe(&mut self, host: usize) {
        self.sim.crash(name(host));
        self.world.disks[host].set(None);
        self.count("wipes");
        self.start(host);
    }

    fn repair_links(&mut self) {
        for one in 0..self.world.disks.len() {
            (0..one).for_each(|other| self.sim.repair(name(one), name(other)));
        }
    }

    fn heal(&mut self) -> anyhow::Result<()> {
        self.repair_links();
        (0..self.world.disks.len()).for_each(|host| self.start(host));
        for _ in 0..HEALING_TICKS {
            if self.world.disks.iter().all(|disk| disk.get().is_some()) {
                return Ok(());
            }
            self.tick()?;
        }
        Err(anyhow!("the nodes do not form a cluster: {:?}", self.world.disks))
    }

    fn tick(&mut self) -> anyhow::Result<()> {
        entropy::set_now(self.sim.elapsed());
        self.sim.step().map_err(|error| anyhow!("{error}"))?;
        panics::first().map_or(Ok(()), |panic| Err(anyhow!("a task panicked: {panic}")))?;
        let clusters: BTreeSet<u64> = self.world.disks.iter().filter_map(Cell::get).collect();
        ensure!(clusters.len() <= 1, "there are two clusters: {:?}", self.world.disks);
        Ok(())
    }

    fn count(&mut self, name: &str) {
        *self.counts.entry(name.to_owned()).or_default() += 1;
    }
}

fn name(host: usize) -> String {
    format!("n{}", host + 1)
}

/// What `watchword serve` does on `host`.
async fn software(host: usize, peer: Peer, world: Rc<World>) -> turmoil::Result {
    let disk = &world.disks[host];
    let cluster = match disk.get() {
        Some(cluster) => cluster,
        None => {
            let applicant = Applicant::new(peer.clone())?;
            let listener = SimulatedListener(TcpListener::bind(("0.0.0.0", PEERS)).await?);
            tokio::select! {
                biased;
                cluster = follow_steps(&applicant, &world) => cluster?,
                () = applicant.clone().serve(listener) => return Err("it stopped answering".into()),
            }
        }
    };
    disk.set(Some(cluster));
    // The applicant's connections must end before the port can be bound again.
    sleep(PAUSE).await;
    let listener = TcpListener::bind(("0.0.0.0", PEERS)).await?;
    loop {
        let ((stream, _), peer) = (listener.accept().await?, peer.clone());
        spawn_local(async move {
            let connection = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
            let peer = &peer;
            peer.answer_as_member(connection, |request| async move {
                peer.confirm(&request).await?;
                let token = cluster.to_string();
                Ok(Invitation { token, name: None, site: None, is_learner: false })
            })
            .await
        });
    }
}

/// Returns the cluster that the applicant has founded or joined.
async fn follow_steps(applicant: &Applicant, world: &World) -> turmoil::Result<u64> {
    let mut random = Rng::with_seed(world.next_seed.replace(world.next_seed.get() + 1));
    loop {
        let cluster = match applicant.next_step().await? {
            Step::Found => Some(world.founded.replace(world.founded.get() + 1)),
            // One in five joins fails.
            Step::Join { invitation, .. } if random.u8(0..5) > 0 => Some(invitation.token.parse()?),
            Step::Join { .. } | Step::Wait(_) => None,
        };
        match cluster {
            Some(cluster) => {
                sleep(Duration::from_millis(random.u64(0..WORK_MS))).await;
                return Ok(cluster);
            }
            None => sleep(PAUSE).await,
        }
    }
}
