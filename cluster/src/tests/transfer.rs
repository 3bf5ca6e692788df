//! A node catches up over 2 Mbit/s, under simulated time.

use std::time::Duration;

use tempfile::TempDir;
use tokio::time::Instant;
use watchword_core::access::actor::Actor;
use watchword_core::command::{AddUser, Change, EnableFeature, NewPassword};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::history::Digest;
use watchword_core::id::RequestId;
use watchword_core::sealed::Sealed;
use watchword_core::user::Profile;
use watchword_core::{Applied, Command};

use super::members::{CLUSTER, admission, founding, token};
use super::pki::Pki;
use super::slow_link::{FAR, SlowLink};
use super::*;
use crate::raft_types::NodeId;
use crate::{DataKind, DataTransfer, MemoryDisk};

/// With a kilobyte each, they fill the link for eight seconds.
const USERS: u64 = 2_000;
/// How long anything else may wait behind a transfer.
const WAIT_MAX: Duration = Duration::from_millis(500);

/// Two voters, and room for a third node behind the link.
struct Sites {
    link: SlowLink,
    pki: Pki,
    dir: TempDir,
    began: Instant,
    near: Vec<Cluster>,
}

impl Sites {
    async fn with_users() -> Self {
        let sites = Self::new().await;
        sites.add_users(0..USERS).await;
        sites
    }

    async fn new() -> Self {
        let (link, dir) = (SlowLink::default(), tempfile::tempdir().expect("a directory"));
        let mut sites = Self {
            link,
            pki: Pki::new(),
            dir,
            began: tokio::time::Instant::now(),
            near: Vec::new(),
        };
        let first = sites.start(1, "first:7400").await;
        sites.near.push(first);
        sites.propose(founding("first:7400")).await;
        sites.propose(token()).await;
        let second = sites.start(2, "second:7400").await;
        sites.near.push(second);
        sites.propose(admission(2, "second:7400")).await;
        until("two vote", || sites.near.iter().all(|it| it.status().voters.len() == 2)).await;
        sites
    }

    async fn start(&self, node: NodeId, address: &str) -> Cluster {
        let (began, disk) = (self.began, MemoryDisk::new(Duration::from_millis(1)));
        let clock = move || Timestamp(1_800_000_000_000 + began.elapsed().as_millis() as u64);
        let (net, incoming) = self.link.attach(address);
        let transport = Transport::over(net, self.pki.credentials(CLUSTER, node));
        let options = Options {
            transport: Some(transport.expect("a transport")),
            settle: Duration::from_millis(200),
            ..Options::new(self.dir.path(), node, Arc::new(clock))
        };
        let cluster = match node {
            1 => Cluster::create_in_memory(options, address.to_owned(), &disk).await,
            _ => Cluster::open_in_memory(options, &disk).await,
        };
        let cluster = cluster.expect("opened");
        let served = cluster.clone();
        tokio::spawn(async move {
            let routes = tonic::service::Routes::default();
            served.serve_peers(incoming, routes, std::future::pending()).await
        });
        cluster
    }

    async fn propose(&self, command: Command) {
        let applied = self.near[0].propose(command).await.expect("applied");
        assert!(!matches!(applied, Applied::Refused(_)), "{applied:?}");
    }

    async fn add_users(&self, numbers: std::ops::Range<u64>) {
        futures::future::join_all(numbers.map(|number| self.propose(heavy_user(number)))).await;
    }

    /// Has each node take a snapshot of its own and forget its log. Returns the length of the last.
    async fn purge(&self) -> u64 {
        for (cluster, number) in self.near.iter().zip(1_000_000..) {
            self.propose(add_user(number)).await;
            cluster.catch_up().await.expect("up to date");
            let index = cluster.snapshot().await.expect("taken");
            cluster.inner.raft.trigger().purge_log(index).await.expect("it runs");
            until("it purges", || cluster.status().purged == Some(index)).await;
        }
        self.near[0].state().encode().expect("encodes").len() as u64
    }

    async fn join(&self) -> Cluster {
        let far = self.start(3, FAR).await;
        self.propose(admission(3, FAR)).await;
        far
    }

    async fn until_equal(&self, far: &Cluster) {
        let users = self.near[0].look(|state| state.user_count());
        let has_all = || far.look(|state| state.user_count()) == users && far.status().is_ready();
        until("the far node catches up", has_all).await;
    }
}

/// A user with a kilobyte that no other user has.
fn heavy_user(number: u64) -> Command {
    let Command::AddUser(user) = add_user(number) else { panic!("another command") };
    let part = |part: u8| Digest::default().then(&number.to_be_bytes()).then(&[part]).0;
    let password = Sealed::new(&(0..32).flat_map(part).collect::<Vec<u8>>());
    AddUser { password: Some(NewPassword::new(password)), ..user }.into()
}

/// Adds a user so that the history gets a record of half a kilobyte.
pub(super) fn recorded_user(number: u64) -> Command {
    let Command::AddUser(user) = add_user(number) else { panic!("another command") };
    let text: Arc<str> = format!("{number:0250}").into();
    let profile = Profile { full_name: text.clone(), mail: text, ..Profile::default() };
    Change {
        request: RequestId(user.id.0),
        since: 0,
        actor: Actor::Local { node: 1, name: "root".into() },
        from: "".into(),
        command: Box::new(AddUser { profile, ..user }.into()),
        origin: Default::default(),
        file: None,
        job: None,
        ticket: None,
    }
    .into()
}

async fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = tokio::time::Instant::now() + Duration::from_secs(60);
    while !holds() {
        assert!(tokio::time::Instant::now() < deadline, "in vain: {what}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

fn shown(cluster: &Cluster, kind: DataKind) -> Option<DataTransfer> {
    cluster.status().transfers.into_iter().find(|transfer| transfer.kind == kind)
}

async fn until_percent(far: &Cluster, kind: DataKind, percent: u64) {
    let is_so_far = || shown(far, kind).is_some_and(|transfer| transfer.percent() >= percent);
    until(&format!("{percent} % of the {kind:?}"), is_so_far).await;
}

#[tokio::test(start_paused = true)]
async fn a_snapshot_resumes_after_a_cut_and_under_another_leader() {
    let sites = Sites::with_users().await;
    let length = sites.purge().await;
    let far = sites.join().await;
    until_percent(&far, DataKind::Snapshot, 30).await;
    let reason = far.status().unready().expect("it has no state yet");
    assert!(reason.contains("snapshot from node 1") && reason.contains("s left"), "{reason}");
    assert!(shown(&sites.near[0], DataKind::Snapshot).is_some(), "the sender shows it too");

    sites.link.cut();
    until("it stalls", || shown(&far, DataKind::Snapshot).is_some_and(|it| it.stalled.is_some()))
        .await;
    sites.link.heal();
    until_percent(&far, DataKind::Snapshot, 60).await;
    sites.near[0].transfer(Some(2)).await.expect("handed over");
    until("node 2 goes on", || shown(&far, DataKind::Snapshot).is_some_and(|it| it.from == 2))
        .await;
    sites.until_equal(&far).await;

    let lane = sites.link.outward();
    assert!(lane.bytes < length * 13 / 10, "{} bytes for {length}", lane.bytes);
    assert!(lane.longest_wait < WAIT_MAX, "{:?}", lane.longest_wait);
    assert_eq!(shown(&far, DataKind::Snapshot), None);
    let digest = |cluster: &Cluster| cluster.state().digest().expect("encodes");
    until("equal states", || far.status().applied == sites.near[1].status().applied).await;
    assert_eq!(digest(&far), digest(&sites.near[1]));
}

#[tokio::test(start_paused = true)]
async fn the_next_snapshot_waits_until_a_slow_node_has_the_log_behind_the_last() {
    let sites = Sites::with_users().await;
    sites.purge().await;
    let far = sites.join().await;
    until_percent(&far, DataKind::Snapshot, 30).await;
    sites.add_users(USERS..USERS + 500).await;
    let leader = sites.near[0].clone();
    let next = tokio::spawn(async move { leader.snapshot().await });
    sites.link.cut();
    until("it stalls", || shown(&far, DataKind::Snapshot).is_some_and(|it| it.stalled.is_some()))
        .await;
    sites.link.heal();
    let index = next.await.expect("no panic").expect("taken");
    assert!(far.status().last_log >= Some(index), "{index}: {:?}", far.status());
}

#[tokio::test(start_paused = true)]
async fn a_long_log_leaves_room_for_heartbeats() {
    let sites = Sites::with_users().await;
    let term = sites.near[0].status().term;
    let far = sites.join().await;
    until_percent(&far, DataKind::Log, 30).await;
    sites.until_equal(&far).await;
    let wait = sites.link.outward().longest_wait;
    assert!(wait < WAIT_MAX, "{wait:?}");
    assert_eq!(sites.near[0].status().term, term);
}

#[tokio::test(start_paused = true)]
#[ignore = "slow"]
async fn the_archive_comes_at_the_pace_of_the_link_and_resumes_after_a_cut() {
    let sites = Sites::new().await;
    sites.propose(EnableFeature { level: FEATURE_LEVEL }.into()).await;
    futures::future::join_all((0..USERS).map(|number| sites.propose(recorded_user(number)))).await;
    let snapshot = sites.purge().await;
    let records = sites.near[0].inner.archive.read(0, usize::MAX).expect("readable");
    let archive: u64 = records.iter().map(|record| record.bytes.len() as u64).sum();
    let far = sites.join().await;
    until_percent(&far, DataKind::Archive, 70).await;
    assert!(far.status().is_ready(), "it works meanwhile: {:?}", far.status());
    sites.link.cut();
    until("it stalls", || shown(&far, DataKind::Archive).is_some_and(|it| it.stalled.is_some()))
        .await;
    sites.link.heal();
    until("the archive is whole", || far.missing_history() == 0).await;

    let lane = sites.link.outward();
    assert!(lane.bytes < snapshot + archive * 3 / 2, "{} for {snapshot} + {archive}", lane.bytes);
    assert!(lane.longest_wait < WAIT_MAX, "{:?}", lane.longest_wait);
    let fetched = far.inner.archive.read(0, usize::MAX).expect("readable");
    assert!(fetched.starts_with(&records));
}
