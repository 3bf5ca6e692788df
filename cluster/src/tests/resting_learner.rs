//! A learner at a branch rests, and misses nothing by that. Times are simulated ones.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tempfile::TempDir;
use tokio::time::{Instant, sleep};
use watchword_core::command::{AdmitNode, CreateToken, EnableFeature};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::id::TokenId;
use watchword_core::node::VotePolicy;
use watchword_core::{Applied, Command};

use super::members::{CLUSTER, admission, founding};
use super::pki::Pki;
use super::slow_link::{FAR, SlowLink};
use super::*;
use crate::raft_types::NodeId;
use crate::{MemoryDisk, ProposeError};

/// The node at the branch. The three before it vote, and all after it are learners.
const BRANCH: NodeId = 4;

struct Company {
    link: SlowLink,
    pki: Pki,
    dir: TempDir,
    began: Instant,
    /// By how many milliseconds all clocks but the branch's are ahead.
    ahead_ms: Arc<AtomicU64>,
    nodes: Vec<Cluster>,
}

fn address(node: NodeId) -> String {
    if node == BRANCH { FAR.to_owned() } else { format!("node-{node}:7400") }
}

impl Company {
    /// Starts so many nodes, and waits until the branch rests.
    async fn of(count: NodeId) -> Self {
        let mut company = Self {
            link: SlowLink::default(),
            pki: Pki::new(),
            dir: tempfile::tempdir().expect("a directory"),
            began: tokio::time::Instant::now(),
            ahead_ms: Arc::default(),
            nodes: Vec::new(),
        };
        company.start(1).await;
        company.propose(founding(&address(1))).await;
        company.propose(EnableFeature { level: FEATURE_LEVEL }.into()).await;
        let (token, public_key) = (TokenId([1; 16]), [100].into());
        let token =
            CreateToken { token, public_key, for_ms: 600_000, uses: 60, for_witness: false };
        company.propose(token.into()).await;
        for node in 2..=count {
            let Command::AdmitNode(admit) = admission(node, &address(node)) else {
                panic!("another command")
            };
            let vote = if node < BRANCH { VotePolicy::Automatic } else { VotePolicy::Never };
            company.propose(AdmitNode { vote, ..admit }.into()).await;
            company.start(node).await;
        }
        let is_complete = |node: &Cluster| {
            let status = node.status();
            status.is_ready() && status.voters.len() == 3 && status.up.len() as u64 == count
        };
        company.until("all know all", || company.nodes.iter().all(is_complete)).await;
        let resting = company.node(1).inner.network.resting();
        company.until("the branch rests", || resting.includes(BRANCH)).await;
        company
    }

    async fn start(&mut self, node: NodeId) {
        let (began, disk) = (self.began, MemoryDisk::new(Duration::from_millis(1)));
        let ahead_ms = if node == BRANCH { Arc::default() } else { self.ahead_ms.clone() };
        let clock = move || {
            let elapsed_ms = began.elapsed().as_millis() as u64;
            Timestamp(
                1_800_000_000_000 + elapsed_ms + AtomicU64::load(&ahead_ms, Ordering::Relaxed),
            )
        };
        let (net, incoming) = self.link.attach(&address(node));
        let transport = Transport::over(net, self.pki.credentials(CLUSTER, node));
        let options = Options {
            transport: Some(transport.expect("a transport")),
            settle: Duration::from_millis(200),
            checkpoint: Duration::from_secs(5),
            ..Options::new(self.dir.path(), node, Arc::new(clock))
        };
        let cluster = match node {
            1 => Cluster::create_in_memory(options, address(node), &disk).await,
            _ => Cluster::open_in_memory(options, &disk).await,
        };
        let cluster = cluster.expect("opened");
        self.nodes.push(cluster.clone());
        tokio::spawn(async move {
            let routes = tonic::service::Routes::default();
            cluster.serve_peers(incoming, routes, std::future::pending()).await
        });
    }

    fn node(&self, id: NodeId) -> &Cluster {
        &self.nodes[id as usize - 1]
    }

    async fn propose(&self, command: Command) {
        let applied = self.node(1).propose(command).await.expect("applied");
        assert!(!matches!(applied, Applied::Refused(_)), "{applied:?}");
    }

    /// Ends a node. The branch gets no sign of that, as after a power cut.
    async fn kill(&self, id: NodeId) {
        self.link.mute(&address(id));
        self.node(id).clone().shutdown().await.expect("stopped");
    }

    /// Waits until something holds, and returns how long that took.
    async fn until(&self, what: &str, holds: impl Fn() -> bool) -> Duration {
        let begun = tokio::time::Instant::now();
        while !holds() {
            assert!(begun.elapsed().as_secs() < 60, "{what}: {:#?}", self.node(BRANCH).status());
            sleep(Duration::from_millis(100)).await;
        }
        begun.elapsed()
    }

    /// Has the branch propose something just after the leader has died. Returns how long it waits.
    async fn wait_for_the_next_leader(&self) -> Duration {
        self.kill(1).await;
        let begun = tokio::time::Instant::now();
        while let Err(error) = self.node(BRANCH).propose(add_user(1)).await {
            assert_eq!(error, ProposeError::OutcomeUnknown);
            assert!(begun.elapsed().as_secs() < 60, "{:#?}", self.node(BRANCH).status());
        }
        begun.elapsed()
    }
}

#[tokio::test(start_paused = true)]
async fn a_request_at_a_resting_learner_waits_only_for_the_election() {
    let company = Company::of(BRANCH).await;
    // Now the next check-in is far away.
    company.node(BRANCH).inner.contact.heard_again_or_lost(1).await;
    let waited = company.wait_for_the_next_leader().await;
    assert!(waited < Duration::from_millis(1_800), "{waited:?}");
}

#[tokio::test(start_paused = true)]
async fn a_resting_learner_notices_that_it_is_cut_off() {
    let company = Company::of(BRANCH).await;
    (1..BRANCH).for_each(|voter| company.link.mute(&address(voter)));
    let waited = company.until("not ready", || !company.node(BRANCH).status().is_ready()).await;
    assert!(waited < Duration::from_millis(4_500), "{waited:?}");
    let all_say_so = || {
        company.node(BRANCH).status().down() == BTreeSet::from([1, 2, 3])
            && (1..BRANCH).all(|id| company.node(id).status().down() == BTreeSet::from([BRANCH]))
    };
    company.until("each side misses the other", all_say_so).await;
}

#[tokio::test(start_paused = true)]
async fn a_resting_learner_finds_out_that_its_clock_is_wrong() {
    let company = Company::of(BRANCH).await;
    company.ahead_ms.store(300_000, Ordering::Relaxed);
    company.until("it is unfit", || company.node(BRANCH).time().is_err()).await;
    company.ahead_ms.store(0, Ordering::Relaxed);
    company.until("it is fit again", || company.node(BRANCH).status().is_ready()).await;
}

#[tokio::test(start_paused = true)]
async fn a_resting_learner_finds_out_that_its_state_is_wrong() {
    let company = Company::of(BRANCH).await;
    let (branch, applied) = (company.node(BRANCH), company.node(1).status().applied);
    company.until("it has compared", || branch.status().equal_at >= applied).await;
    branch.inner.survey.spoil_digest();
    let is_alone = || branch.status().unfit.is_some_and(|it| it.contains("is inconsistent"));
    company.until("it takes itself out of service", is_alone).await;
}

/// The time after which all connections are closed that nobody needs.
const SETTLED: Duration = Duration::from_secs(24);
/// What a packet costs besides its bytes: its Ethernet, IP and TCP headers, and an ACK.
const PACKET_OVERHEAD: u64 = 2 * 66;

impl Company {
    /// The megabytes a day on the link of the idle branch. Meanwhile it must stay ready, and nobody
    /// may seem down.
    async fn idle_traffic(&self) -> u64 {
        const SECONDS: u64 = 20;
        let bytes = || -> u64 {
            let lanes = [self.link.outward(), self.link.inward()];
            lanes.iter().map(|lane| lane.bytes + lane.packets * PACKET_OVERHEAD).sum()
        };
        sleep(SETTLED).await;
        let before = bytes();
        for _ in 0..SECONDS * 4 {
            sleep(Duration::from_millis(250)).await;
            for status in [1, 2, BRANCH].map(|id| self.node(id).status()) {
                assert!(status.is_ready() && status.down().is_empty(), "{status:#?}");
            }
        }
        (bytes() - before) * (86_400 / SECONDS) / 1_000_000
    }
}

#[tokio::test(start_paused = true)]
#[ignore = "slow"]
async fn an_idle_branch_costs_less_than_30_megabytes_a_day() {
    let megabytes = Company::of(5).await.idle_traffic().await;
    assert!((1..30).contains(&megabytes), "{megabytes} MB");
}

#[tokio::test(start_paused = true)]
#[ignore = "slow"]
async fn every_node_knows_how_the_learners_are() {
    let company = Company::of(5).await;
    company.node(5).drain(true).await.expect("drained");
    company.node(5).set_alerts(77);
    let is_known = |id: NodeId| {
        let peers = company.node(id).status().peers;
        peers.iter().any(|it| it.id == 5 && it.drained && it.alerts == Some(77) && it.keeps_up)
    };
    company.until("all know of the drain", || (1..=BRANCH).all(is_known)).await;
    let instance = company.node(5).instance();
    company.kill(5).await;
    let is_missed = |id: NodeId| company.node(id).status().down() == BTreeSet::from([5]);
    let waited = company.until("all miss it", || (1..=BRANCH).all(is_missed)).await;
    assert!(waited < Duration::from_secs(15), "{waited:?}");
    company.until("its process has ended", || !company.node(1).may_run(instance)).await;
    assert!(company.node(1).may_run(company.node(BRANCH).instance()));
}

#[tokio::test(start_paused = true)]
#[ignore = "slow"]
async fn of_fifty_nodes_a_branch_costs_as_little_and_all_follow_the_next_leader() {
    let company = Company::of(50).await;
    let megabytes = company.idle_traffic().await;
    assert!((1..30).contains(&megabytes), "{megabytes} MB");
    let waited = company.wait_for_the_next_leader().await;
    assert!(waited < Duration::from_secs(2), "{waited:?}");
    let goes_on = |node: &Cluster| {
        let status = node.status();
        status.is_ready() && status.down() == BTreeSet::from([1])
    };
    company.until("all go on", || company.nodes[1..].iter().all(goes_on)).await;
    assert!(company.nodes[1..].iter().all(|node| node.state().user_count() == 1));
}
