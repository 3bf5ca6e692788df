//! A follower is killed and started again and again while the others go on. It catches up each
//! time, also on slow disks.
//!
//! It is a process of its own, because only a process can be killed. `WATCHWORD_KILLS` says how
//! often.

use std::io::{BufRead as _, BufReader, Lines};
use std::process::{Child, ChildStdout, Command as Process, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, mpsc};
use std::time::{Duration, Instant};

use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use watchword_base::port_reservation::ReservedPort;
use watchword_core::Applied;

use super::members::{CLUSTER, admission, founding, token};
use super::pki::Pki;
use super::*;
use crate::log::write_hook::WriteStep;

const KILLS: &str = "WATCHWORD_KILLS";
const DIR: &str = "WATCHWORD_FOLLOWER_DIR";
const SYNC: &str = "WATCHWORD_FOLLOWER_SYNC_MS";
const TIME: &str = "WATCHWORD_FOLLOWER_TIME";

/// The follower.
const NODE: u64 = 3;
const TIMEOUT: Duration = Duration::from_secs(60);
/// Proposals that are always under way.
const LOAD: u64 = 48;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_follower_that_is_killed_again_and_again_catches_up() {
    kill_and_start(Duration::ZERO).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_follower_that_is_killed_again_and_again_catches_up_on_slow_disks() {
    kill_and_start(Duration::from_millis(5)).await;
}

async fn kill_and_start(sync: Duration) {
    let kills = std::env::var(KILLS).map_or(4, |text| text.parse().expect("a number of kills"));
    let began = Instant::now();
    let pki = Pki::new();
    let first = Site::start(&pki, 1, sync, began).await;
    let propose = async |command| first.cluster.propose(command).await.expect("applied");
    assert_eq!(propose(founding(&first.address)).await, Applied::Done);
    assert_eq!(propose(token()).await, Applied::Done);
    let second = Site::start(&pki, 2, sync, began).await;
    assert_eq!(propose(admission(2, &second.address)).await, Applied::Admitted(2));
    let follower = Home::new(&pki, sync, began).await;
    assert_eq!(propose(admission(NODE, &follower.address)).await, Applied::Admitted(NODE));

    let mut load = JoinSet::new();
    let next = Arc::new(AtomicU64::new(0));
    for _ in 0..LOAD {
        let (cluster, next) = (first.cluster.clone(), next.clone());
        load.spawn(async move {
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                cluster.propose(add_user(number % 5_000)).await.expect("two of three go on");
            }
        });
    }
    for kill in 0..kills {
        let mut running = follower.start();
        running.wait_for("opened").await;
        // Kill it somewhere in its catching up, and now and then after it.
        for _ in 0..kill * 7 % 23 {
            running.wait_for("applied").await;
        }
        drop(running);
        println!("killed {} times", kill + 1);
    }
    let mut running = follower.start();
    running.wait_for("ready").await;
    load.shutdown().await;
    let last = first.cluster.status().applied;
    let equal = tokio::time::timeout(TIMEOUT, async {
        let mut tick = tokio::time::interval(Duration::from_millis(20));
        while first.cluster.status().equal_at < last {
            tick.tick().await;
        }
    });
    equal.await.expect("all hold the same state");
    assert_eq!(first.cluster.status().differs_at, None);
}

/// The options of a replica of this test: it takes snapshots all the time.
fn replica(dir: &Path, node: u64, transport: Transport, began: Instant) -> Options {
    let clock = move || Timestamp(1_800_000_000_000 + began.elapsed().as_millis() as u64);
    Options {
        transport: Some(transport),
        settle: Duration::from_millis(200),
        checkpoint: Duration::from_millis(500),
        snapshot_after_entries: Some(2_000),
        ..Options::new(dir, node, Arc::new(clock))
    }
}

/// Runs a replica on a disk whose syncs take `sync` at least, and serves its peers for as long as
/// the runtime lives.
async fn run(options: Options, listener: TcpListener, sync: Duration) -> Cluster {
    // Nothing sends a message, so this waits as long as a disk would.
    let silence = Mutex::new(mpsc::channel::<()>());
    let slow = WriteHook::new(move |step| {
        if step == WriteStep::Flushed && !sync.is_zero() {
            let silence = silence.lock().expect("sound");
            assert_eq!(silence.1.recv_timeout(sync), Err(mpsc::RecvTimeoutError::Timeout));
        }
        Ok(())
    });
    let cluster = open_probed(options, slow).await.expect("it opens");
    let served = cluster.clone();
    tokio::spawn(async move {
        let routes = tonic::service::Routes::default();
        served.serve_peers(listener, routes, std::future::pending()).await
    });
    cluster
}

/// A replica in this process.
struct Site {
    cluster: Cluster,
    address: String,
    _dir: TempDir,
}

impl Site {
    async fn start(pki: &Pki, node: u64, sync: Duration, began: Instant) -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address").to_string();
        let options = replica(dir.path(), node, pki.transport(node), began);
        if node == 1 {
            let founder = Cluster::create(options.clone(), address.clone()).await;
            founder.expect("created").shutdown().await.expect("closed");
        } else {
            Cluster::create_empty(&options).await.expect("created");
        }
        Self { cluster: run(options, listener, sync).await, address, _dir: dir }
    }
}

/// The directory and the address of the follower.
struct Home {
    dir: TempDir,
    address: String,
    /// Keeps the address free while the follower is dead.
    _port: ReservedPort,
    sync: Duration,
    began: Instant,
}

impl Home {
    async fn new(pki: &Pki, sync: Duration, began: Instant) -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let credentials = pki.credentials(CLUSTER, NODE);
        let key = credentials.key.secret_der().to_vec();
        for (name, content) in [
            ("authority", credentials.authority.to_vec()),
            ("certificate", credentials.certificate.to_vec()),
            ("key", key),
        ] {
            fs::write(dir.path().join(name), content).expect("written");
        }
        let options = replica(dir.path(), NODE, pki.transport(NODE), began);
        Cluster::create_empty(&options).await.expect("created");
        let port = ReservedPort::any().expect("a port");
        let address = port.address().to_string();
        fs::write(dir.path().join("address"), &address).expect("written");
        Self { dir, address, _port: port, sync, began }
    }

    fn start(&self) -> Running {
        let mut process = Process::new(std::env::current_exe().expect("this test"))
            .args(["tests::catch_up::follower_process", "--exact", "--nocapture"])
            .env(DIR, self.dir.path())
            .env(SYNC, self.sync.as_millis().to_string())
            .env(TIME, self.began.elapsed().as_millis().to_string())
            .stdout(Stdio::piped())
            .spawn()
            .expect("a follower");
        let said = BufReader::new(process.stdout.take().expect("its output")).lines();
        let (to, lines) = mpsc::channel();
        std::thread::spawn(move || listen(said, &to));
        Running { process, lines }
    }
}

/// Passes on the lines that a process writes, until it ends or nobody listens.
fn listen(said: Lines<BufReader<ChildStdout>>, to: &mpsc::Sender<String>) {
    for line in said.map_while(Result::ok) {
        if to.send(line).is_err() {
            return;
        }
    }
}

/// The follower's process. It is killed when this is dropped.
struct Running {
    process: Child,
    lines: mpsc::Receiver<String>,
}

impl Running {
    async fn wait_for(&mut self, word: &str) {
        let deadline = Instant::now() + TIMEOUT;
        tokio::task::block_in_place(|| {
            loop {
                let timeout = deadline.saturating_duration_since(Instant::now());
                let line = self.lines.recv_timeout(timeout);
                let line = line.unwrap_or_else(|error| panic!("it never says {word:?}: {error}"));
                if line.ends_with(word) {
                    return;
                }
            }
        });
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.process.kill().and_then(|()| self.process.wait()).expect("it ends");
    }
}

/// No test of its own: this is the process that is killed.
#[test]
fn follower_process() {
    let Some(dir) = std::env::var_os(DIR).map(PathBuf::from) else { return };
    let number = |name| std::env::var(name).expect("is set").parse().expect("a number");
    let sync = Duration::from_millis(number(SYNC));
    let began = Instant::now() - Duration::from_millis(number(TIME));
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(follow(&dir, sync, began));
}

async fn follow(dir: &Path, sync: Duration, began: Instant) {
    let read = |name| fs::read(dir.join(name)).expect("readable");
    let credentials = Credentials {
        cluster: CLUSTER,
        node: NODE,
        authority: CertificateDer::from(read("authority")),
        certificate: CertificateDer::from(read("certificate")),
        key: PrivateKeyDer::Pkcs8(read("key").into()),
    };
    let transport = Transport::new(credentials).expect("a transport");
    let address = String::from_utf8(read("address")).expect("an address");
    let listener = TcpListener::bind(address).await.expect("its port");
    let cluster = run(replica(dir, NODE, transport, began), listener, sync).await;
    println!("\nopened");
    let mut changes = cluster.changes();
    while changes.changed().await.is_ok() {
        println!("applied");
        if cluster.status().is_ready() {
            println!("ready");
        }
    }
}
