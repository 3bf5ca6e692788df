//! Nodes with real connections in memory, under simulated time. One of them can be far away, and
//! any can be behind NAT.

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
use super::slow_link::SlowLink;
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
pub(super) struct Process {
    pub(super) cluster: Cluster,
    pub(super) disk: MemoryDisk,
    pub(super) dir: Arc<TempDir>,
    /// How many keys it has got.
    pub(super) keys: Arc<AtomicUsize>,
    stop: CancellationToken,
}

impl Process {
    /// Waits until it is ready and has a change decided.
    pub(super) async fn decides(&self, user: u64) {
        until("it is ready", || self.cluster.status().is_ready()).await;
        assert_eq!(self.cluster.propose(add_user(user)).await, Ok(Applied::Done));
    }

    pub(super) async fn stop(&self) {
        self.cluster.clone().shutdown().await.expect("stopped");
        self.stop.cancel();
    }

    pub(super) fn has_contacts(&self) -> bool {
        self.dir.path().join("contacts").exists()
    }
}

/// The main site, whose nodes anybody reaches.
pub(super) struct Company {
    pub(super) link: SlowLink,
    pki: Pki,
    began: Instant,
    /// By how much the clocks of the nodes that start from now on are ahead.
    pub(super) clocks_ahead: Duration,
    pub(super) main: Vec<Process>,
}

impl Company {
    pub(super) async fn of(voters: NodeId) -> Self {
        let (link, began) = (SlowLink::default(), tokio::time::Instant::now());
        let clocks_ahead = Duration::ZERO;
        let mut company = Self { link, pki: Pki::new(), began, clocks_ahead, main: Vec::new() };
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
    pub(super) async fn join(
        &self,
        node: NodeId,
        [recorded, actual]: [&str; 2],
        vote: VotePolicy,
    ) -> Process {
        let Command::AdmitNode(admit) = admission(node, recorded) else {
            panic!("another command")
        };
        let first = &self.main[0].cluster;
        let admitted = first.propose(AdmitNode { vote, ..admit }.into()).await;
        assert_eq!(admitted, Ok(Applied::Admitted(node)));
        self.start(node, actual, empty_disk(), self.directory_of_a_newcomer()).await
    }

    pub(super) fn directory_of_a_newcomer(&self) -> Arc<TempDir> {
        let (dir, voters) = (directory(), self.main[0].cluster.status().voters);
        let voters = voters.into_iter().map(|voter| (voter.id, voter.address));
        Cluster::save_contacts(dir.path(), voters).expect("saved");
        dir
    }

    pub(super) async fn start(
        &self,
        node: NodeId,
        at: &str,
        disk: MemoryDisk,
        dir: Arc<TempDir>,
    ) -> Process {
        let (began, ahead) = (self.began, self.clocks_ahead);
        let clock =
            move || Timestamp(1_800_000_000_000 + (began.elapsed() + ahead).as_millis() as u64);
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
            1 if disk.is_empty() => Cluster::create_in_memory(options, at.to_owned(), &disk).await,
            _ => Cluster::open_in_memory(options, &disk).await,
        };
        let (cluster, stop) = (cluster.expect("opened"), CancellationToken::new());
        let (served, stopped) = (cluster.clone(), stop.clone().cancelled_owned());
        let routes = tonic::service::Routes::default();
        tokio::spawn(async move { served.serve_peers(incoming, routes, stopped).await });
        Process { cluster, disk, dir, keys, stop }
    }

    /// Starts the node of a `stopped` process on a copy of its disk.
    pub(super) async fn restart(&self, stopped: &Process) -> Process {
        let node = stopped.cluster.node_id();
        self.start(node, &address(node), stopped.disk.crash(usize::MAX), stopped.dir.clone()).await
    }

    pub(super) async fn until_voters(&self, count: usize) {
        let are_there = |it: &Process| {
            let status = it.cluster.status();
            status.is_ready() && status.configurations.len() == 1 && status.voters.len() == count
        };
        until("they vote", || self.main.iter().all(are_there)).await;
    }
}

pub(super) fn address(node: NodeId) -> String {
    format!("node{node}:7400")
}

pub(super) fn empty_disk() -> MemoryDisk {
    MemoryDisk::new(Duration::from_millis(1))
}

fn directory() -> Arc<TempDir> {
    Arc::new(tempfile::tempdir().expect("a directory"))
}

pub(super) async fn until(what: &str, holds: impl Fn() -> bool) {
    let waited = timeout(Duration::from_secs(30), async {
        while !holds() {
            sleep(Duration::from_millis(20)).await;
        }
    });
    waited.await.unwrap_or_else(|_| panic!("not in time: {what}"));
}
