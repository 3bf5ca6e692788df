//! Two full nodes and a witness, under simulated time. The second full node is behind a link that
//! can be cut.

mod erasure;
mod history;
mod loss;
mod trust;

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tempfile::TempDir;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use watchword_core::command::{AddUser, AdmitNode, EnableFeature, Found, NewPassword};
use watchword_core::data_key::DataKeys;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::id::TokenId;
use watchword_core::node::Authority;
use watchword_core::sealed::{KeyId, Sealed};
use watchword_core::sha256::Sha256;
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Command};

use super::commands::add_user;
use super::members::{CLUSTER, token};
use super::pki::Pki;
use super::slow_link::{FAR, SlowLink};
use crate::raft_types::NodeId;
use crate::{Cluster, MemoryDisk, Options, Role, Transport, node_name, witness_name};

const NEAR: NodeId = 1;
const OTHER: NodeId = 2;
const WITNESS: NodeId = 3;
const FIRST_KEY: KeyId = KeyId([1; 4]);

fn address(node: NodeId) -> String {
    if node == OTHER { FAR.to_owned() } else { format!("node{node}:7400") }
}

/// One running process.
struct Process {
    cluster: Cluster,
    disk: MemoryDisk,
    stop: CancellationToken,
}

struct Sites {
    link: SlowLink,
    pki: Pki,
    dir: TempDir,
    began: Instant,
    /// The data keys that the full nodes have dropped.
    dropped: Arc<Mutex<BTreeSet<KeyId>>>,
    processes: Vec<Process>,
}

impl Sites {
    /// All three vote, and [`NEAR`] leads. The witness's clock is an hour ahead.
    async fn new() -> Self {
        let mut sites = Self {
            link: SlowLink::default(),
            pki: Pki::new(),
            dir: tempfile::tempdir().expect("a directory"),
            began: tokio::time::Instant::now(),
            dropped: Arc::default(),
            processes: Vec::new(),
        };
        for node in [NEAR, OTHER, WITNESS] {
            let process = sites.start(node, MemoryDisk::new(Duration::from_millis(1))).await;
            sites.processes.push(process);
        }
        let key = Sealed::new(&FIRST_KEY.header());
        let authority = Authority { cluster: CLUSTER, certificate: [1].into(), key };
        let found = Found { authority, address: address(NEAR).into(), public_key: [1].into() };
        for command in [found.into(), EnableFeature { level: FEATURE_LEVEL }.into(), token()] {
            sites.propose(NEAR, command).await;
        }
        for node in [OTHER, WITNESS] {
            let admit = AdmitNode::new(TokenId([1; 16]), address(node).into(), [node as u8].into());
            sites.propose(NEAR, AdmitNode { is_witness: node == WITNESS, ..admit }.into()).await;
        }
        for node in [NEAR, OTHER, WITNESS] {
            let is_complete =
                |it: &Cluster| it.status().failure_tolerance() == 1 && it.status().is_ready();
            sites.until(node, "all vote", is_complete).await;
        }
        sites
    }

    async fn start(&self, node: NodeId, disk: MemoryDisk) -> Process {
        let (began, is_witness) = (self.began, node == WITNESS);
        let start = 1_800_000_000_000 + if is_witness { 3_600_000 } else { 0 };
        let clock = move || Timestamp(start + began.elapsed().as_millis() as u64);
        let (net, incoming) = self.link.attach(&address(node));
        let name = if is_witness { witness_name(CLUSTER, node) } else { node_name(CLUSTER, node) };
        let transport = Transport::over(net, self.pki.certify(CLUSTER, node, name));
        let mut options = Options {
            transport: Some(transport.expect("a transport")),
            settle: Duration::from_millis(200),
            checkpoint: Duration::from_secs(2),
            history_grace: Duration::from_secs(10),
            is_witness,
            ..Options::new(self.dir.path(), node, Arc::new(clock))
        };
        if !is_witness {
            let dropped = self.dropped.clone();
            options.sign = Arc::new(|_: &[u8]| Some(vec![1; 64]));
            options.seal = Arc::new(seal);
            options.open = Arc::new(move |place: [u8; 16], sealed: &[u8]| {
                open(&dropped.lock().expect("sound"), place, sealed)
                    .ok_or("it does not open".to_owned())
            });
        }
        let cluster = match node == NEAR && disk.is_empty() {
            true => Cluster::create_in_memory(options, address(node), &disk).await,
            false => Cluster::open_in_memory(options, &disk).await,
        };
        let (cluster, stop) = (cluster.expect("opened"), CancellationToken::new());
        let (served, stopped) = (cluster.clone(), stop.clone().cancelled_owned());
        tokio::spawn(async move {
            served.serve_peers(incoming, tonic::service::Routes::default(), stopped).await
        });
        Process { cluster, disk, stop }
    }

    fn process(&self, node: NodeId) -> &Process {
        &self.processes[node as usize - 1]
    }

    fn node(&self, node: NodeId) -> &Cluster {
        &self.process(node).cluster
    }

    /// Stops `node`. It hands nothing over.
    async fn lose(&self, node: NodeId) {
        self.node(node).clone().shutdown().await.expect("stopped");
        self.process(node).stop.cancel();
    }

    /// Starts a node again that was lost.
    async fn start_again(&mut self, node: NodeId) {
        let process = self.start(node, self.process(node).disk.crash(0)).await;
        self.processes[node as usize - 1] = process;
    }

    async fn propose(&self, node: NodeId, command: Command) {
        let applied = self.node(node).propose(command).await.expect("applied");
        assert!(!matches!(applied, Applied::Refused(_)), "{applied:?}");
    }

    /// Adds users of a kilobyte each, at [`NEAR`].
    async fn add_users(&self, numbers: Range<u64>) {
        let key = self.node(NEAR).look(|state| state.data_keys().current).expect("founded");
        let password = Sealed::new(&[&key.header()[..], &[7; 1_000][..]].concat());
        let add = |number| {
            let Command::AddUser(user) = add_user(number) else { panic!("another command") };
            let password = Some(NewPassword::new(password.clone()));
            self.propose(NEAR, AddUser { password, ..user }.into())
        };
        futures::future::join_all(numbers.map(add)).await;
    }

    /// Waits until [`OTHER`] leads. Checks that it has so many `users`, and can add one.
    async fn other_goes_on_with(&self, users: usize) {
        self.until_leading(OTHER).await;
        self.propose(OTHER, add_user(1_000_000)).await;
        assert_eq!(self.node(OTHER).look(|state| state.user_count()), users + 1);
    }

    async fn until_leading(&self, node: NodeId) {
        let leads = |it: &Cluster| it.status().role == Role::Leader && it.status().is_ready();
        self.until(node, "it leads", leads).await;
    }

    async fn until(&self, node: NodeId, what: &str, holds: impl Fn(&Cluster) -> bool) {
        let deadline = tokio::time::Instant::now() + Duration::from_secs(30);
        while !holds(self.node(node)) {
            if tokio::time::Instant::now() >= deadline {
                let all: Vec<_> = self.processes.iter().map(|it| it.cluster.status()).collect();
                panic!("in vain at node {node}: {what}\n{all:#?}");
            }
            sleep(Duration::from_millis(50)).await;
        }
    }
}

/// No cipher, but like a real seal it names its key, and opens only unchanged and at its place.
fn seal(keys: &DataKeys, place: [u8; 16], plain: &[u8]) -> Result<Vec<u8>, String> {
    let header = keys.current.ok_or("there is no key")?.header();
    Ok([&header[..], &tag(place, plain)[..], plain].concat())
}

fn open(dropped: &BTreeSet<KeyId>, place: [u8; 16], sealed: &[u8]) -> Option<Vec<u8>> {
    let (key, rest) = KeyId::split(sealed)?;
    let (found, plain) = rest.split_first_chunk::<32>()?;
    (!dropped.contains(&key) && *found == tag(place, plain)).then(|| plain.to_vec())
}

fn tag(place: [u8; 16], plain: &[u8]) -> [u8; 32] {
    Sha256::new().chain_update(place).chain_update(plain).finalize()
}
