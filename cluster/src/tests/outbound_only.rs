//! Nodes that nobody can connect to, under simulated time.

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use tempfile::TempDir;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use watchword_core::command::AdmitNode;
use watchword_core::node::VotePolicy;
use watchword_core::{Applied, Command};

use super::members::{CLUSTER, admission, founding, token};
use super::pki::Pki;
use super::slow_link::{FAR, SlowLink};
use super::*;
use crate::MemoryDisk;
use crate::peer::socket::{BoxedStream, Net};
use crate::raft_types::NodeId;

/// Packets to an address that begins so get no answer.
const BEHIND_NAT: &str = "nat";

struct Firewall(Arc<dyn Net>);

impl Net for Firewall {
    fn connect<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<BoxedStream>> {
        if address.starts_with(BEHIND_NAT) {
            return Box::pin(std::future::pending());
        }
        self.0.connect(address)
    }
}

/// One running process.
struct Process {
    cluster: Cluster,
    disk: MemoryDisk,
    dir: Arc<TempDir>,
    /// How many keys it has got.
    keys: Arc<AtomicUsize>,
    stop: CancellationToken,
}

impl Process {
    /// Waits until it is ready and has a change decided.
    async fn decides(&self, user: u64) {
        until("it is ready", || self.cluster.status().is_ready()).await;
        assert_eq!(self.cluster.propose(add_user(user)).await, Ok(Applied::Done));
    }

    async fn stop(&self) {
        self.cluster.clone().shutdown().await.expect("stopped");
        self.stop.cancel();
    }

    fn has_contacts(&self) -> bool {
        self.dir.path().join("contacts").exists()
    }
}

/// The main site, whose nodes anybody reaches.
struct Company {
    link: SlowLink,
    pki: Pki,
    began: Instant,
    main: Vec<Process>,
}

impl Company {
    async fn of(voters: NodeId) -> Self {
        let (link, began) = (SlowLink::default(), tokio::time::Instant::now());
        let mut company = Self { link, pki: Pki::new(), began, main: Vec::new() };
        let first = company.start(1, &address(1), empty_disk(), directory()).await;
        for command in [founding(&address(1)), token()] {
            assert_eq!(first.cluster.propose(command).await, Ok(Applied::Done));
        }
        company.main.push(first);
        for node in 2..=voters {
            let (address, vote) = (address(node), VotePolicy::Automatic);
            let joined = company.join(node, [&address, &address], vote).await;
            company.main.push(joined);
            company.until_voters(company.main.len()).await;
        }
        company
    }

    /// Admits `node` with the address `recorded`, and starts it at `actual`.
    async fn join(&self, node: NodeId, [recorded, actual]: [&str; 2], vote: VotePolicy) -> Process {
        let Command::AdmitNode(admit) = admission(node, recorded) else {
            panic!("another command")
        };
        let first = &self.main[0].cluster;
        let admitted = first.propose(AdmitNode { vote, ..admit }.into()).await;
        assert_eq!(admitted, Ok(Applied::Admitted(node)));
        self.start(node, actual, empty_disk(), self.directory_of_a_newcomer()).await
    }

    fn directory_of_a_newcomer(&self) -> Arc<TempDir> {
        let (dir, voters) = (directory(), self.main[0].cluster.status().voters);
        let voters = voters.into_iter().map(|voter| (voter.id, voter.address));
        Cluster::save_contacts(dir.path(), voters).expect("saved");
        dir
    }

    async fn start(&self, node: NodeId, at: &str, disk: MemoryDisk, dir: Arc<TempDir>) -> Process {
        let began = self.began;
        let clock = move || Timestamp(1_800_000_000_000 + began.elapsed().as_millis() as u64);
        let (net, incoming) = self.link.attach(at);
        let credentials = self.pki.credentials(CLUSTER, node);
        let keys = Arc::new(AtomicUsize::new(0));
        let counted = keys.clone();
        let options = Options {
            transport: Some(Transport::over(Arc::new(Firewall(net)), credentials).expect("valid")),
            settle: Duration::from_millis(200),
            keep_key: Arc::new(move |_| {
                counted.fetch_add(1, Ordering::Relaxed);
                Ok(())
            }),
            ..Options::new(dir.path(), node, Arc::new(clock))
        };
        let cluster = match node {
            1 => Cluster::create_in_memory(options, at.to_owned(), &disk).await,
            _ => Cluster::open_in_memory(options, &disk).await,
        };
        let (cluster, stop) = (cluster.expect("opened"), CancellationToken::new());
        let (served, stopped) = (cluster.clone(), stop.clone().cancelled_owned());
        let routes = tonic::service::Routes::default();
        tokio::spawn(async move { served.serve_peers(incoming, routes, stopped).await });
        Process { cluster, disk, dir, keys, stop }
    }

    async fn until_voters(&self, count: usize) {
        let are_there = |it: &Process| {
            let status = it.cluster.status();
            status.is_ready() && status.configurations.len() == 1 && status.voters.len() == count
        };
        until("they vote", || self.main.iter().all(are_there)).await;
    }
}

fn address(node: NodeId) -> String {
    format!("node{node}:7400")
}

fn empty_disk() -> MemoryDisk {
    MemoryDisk::new(Duration::from_millis(1))
}

fn directory() -> Arc<TempDir> {
    Arc::new(tempfile::tempdir().expect("a directory"))
}

async fn until(what: &str, holds: impl Fn() -> bool) {
    let waited = timeout(Duration::from_secs(30), async {
        while !holds() {
            sleep(Duration::from_millis(20)).await;
        }
    });
    waited.await.unwrap_or_else(|_| panic!("not in time: {what}"));
}

#[tokio::test(start_paused = true)]
async fn a_branch_behind_nat_works_through_a_cut_a_restart_and_a_change_of_leaders() {
    let company = Company::of(3).await;
    let branch = company.join(4, ["nat4:7400", FAR], VotePolicy::Never).await;
    branch.decides(1).await;
    let leader = &company.main[0];
    until("the leader shows it", || leader.cluster.status().is_outbound_only(4)).await;
    assert!(
        branch.cluster.status().is_outbound_only(4) && !leader.cluster.status().is_outbound_only(2)
    );

    company.link.cut();
    until("it notices the cut", || !branch.cluster.status().is_ready()).await;
    company.link.heal();
    branch.decides(2).await;

    branch.stop().await;
    let branch = company.start(4, FAR, branch.disk.crash(0), branch.dir.clone()).await;
    branch.decides(3).await;

    // Long enough for several pings.
    sleep(Duration::from_secs(130)).await;
    leader.stop().await;
    until("another leads", || branch.cluster.status().leader.is_some_and(|id| id != 1)).await;
    branch.decides(4).await;
}

#[tokio::test(start_paused = true)]
async fn one_node_behind_nat_votes_and_two_reach_each_other_through_the_leader() {
    let company = Company::of(2).await;
    let third = company.join(3, ["nat3:7400", FAR], VotePolicy::Automatic).await;
    company.until_voters(3).await;
    let fourth = company.join(4, ["nat4:7400", "elsewhere:7400"], VotePolicy::Automatic).await;
    fourth.decides(1).await;
    sleep(Duration::from_secs(10)).await;
    assert_eq!(fourth.cluster.status().voters.len(), 3, "two such voters could not elect anybody");

    assert_eq!(fourth.cluster.hand_out(b"key").await, Ok(vec![4, 1, 2, 3]));
    assert_eq!(third.keys.load(Ordering::Relaxed), 1);

    company.main[0].stop().await;
    until("the other node leads", || third.cluster.status().leader == Some(2)).await;
    third.decides(2).await;
}

#[tokio::test(start_paused = true)]
async fn a_node_that_all_voters_have_reached_never_offers_again() {
    let company = Company::of(3).await;
    let third = &company.main[2];
    until("it forgets its contacts", || !third.has_contacts()).await;
    third.stop().await;
    let moved = company.start(3, FAR, third.disk.crash(0), third.dir.clone()).await;
    sleep(Duration::from_secs(15)).await;
    assert!(!moved.cluster.status().is_ready(), "only an administrator records a move");
}

#[tokio::test(start_paused = true)]
async fn a_copy_does_not_take_the_place_of_a_node_by_offering_connections() {
    for recorded in ["nat2:7400", FAR] {
        let company = Company::of(1).await;
        let branch = company.join(2, [recorded, FAR], VotePolicy::Never).await;
        branch.decides(1).await;
        let dir = company.directory_of_a_newcomer();
        let copy = company.start(2, "copy:7400", empty_disk(), dir).await;
        sleep(Duration::from_secs(15)).await;
        let reason = copy.cluster.status().unfit.unwrap_or_default();
        assert!(reason.contains("another process runs as this node"), "{recorded}: {reason}");
        assert_eq!(copy.cluster.status().last_log, None, "it has got nothing");
        branch.decides(2).await;
    }
}
