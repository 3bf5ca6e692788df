//! One simulated host: what survives a power failure, and the node that runs on it.
//!
//! The node consists of the product's parts, assembled as `watchword serve` assembles them, but
//! without real sockets and files: the replica on a disk in memory, peers over TLS, RADIUS
//! exchanges, the LDAP front, administration. A witness has only the replica and its peers.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::future::Future;
use std::path::PathBuf;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Context;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::sync::{mpsc, oneshot};
use tokio::task::spawn_local;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tonic::service::Routes;
use turmoil::net::{TcpListener, UdpSocket};
use watchword_admin::NodeSetup;
use watchword_admin::{Admin, PeopleReader, with_keyring};
use watchword_auth::{Backends, Logins, MemoryJournal, PasswordVerifierPool, PeerRequest};
use watchword_base::clock;
use watchword_cluster::{
    Cluster, Credentials, MemoryDisk, NodeId, Options, Timing, Transport, node_name, witness_name,
};
use watchword_core::id::ClusterId;
use watchword_delivery::Deliveries;
use watchword_directory::Directories;
use watchword_front_ldap::{LdapFront, Port};
use watchword_front_radius::RadiusConfig;
use watchword_front_radius::handler::{Disposition, Endpoint, RadiusHandler, Service};
use watchword_keys::Keyring;
use watchword_keys::config::KeySource;
use watchword_keys::pki::{Authority, PrivateKey};

use crate::backup::BackupFolder;
use crate::cluster_setup::cheap_hash;
use crate::environment::entropy;
use crate::environment::net::{SimulatedListener, SimulatedNet, dial, drop_connections_to};

/// The cluster's id.
pub const CLUSTER: ClusterId = ClusterId([7; 16]);
/// Port of the peers.
pub const PEERS: u16 = 7400;
/// Port of RADIUS.
pub const RADIUS: u16 = 1812;
/// Port of RADIUS accounting.
pub const ACCOUNTING: u16 = 1813;
/// Port of LDAP.
pub const LDAP: u16 = 389;
const LDAP_CONNECTIONS_MAX: usize = 1_024;
/// Which service answers at which port.
const ENDPOINTS: [(u16, Endpoint); 2] = [
    (RADIUS, Endpoint { number: 0, service: Service::Authentication }),
    (ACCOUNTING, Endpoint { number: 1, service: Service::Accounting }),
];

/// Work for the node of a host.
type Job = Box<dyn FnOnce(Handles) -> Pin<Box<dyn Future<Output = ()>>>>;

/// The node on a host.
#[derive(Clone)]
pub struct Handles {
    /// Its replica.
    pub cluster: Cluster,
    /// Its administration.
    pub admin: Admin,
    /// It answers logins and apps.
    pub logins: Logins,
    /// Its data keys.
    pub keys: Arc<Keyring>,
}

impl Handles {
    /// Another administration of this node, as if it ran on `host`.
    pub fn admin_on(self, host: watchword_admin::Host) -> Admin {
        let setup = NodeSetup { host, ..NodeSetup::default() };
        let backends = self.admin.reach.clone();
        Admin::new(self.cluster, self.keys, backends, self.logins, setup, self.admin.stop.clone())
    }
}

/// The identity of a node. It survives a power failure.
pub struct Identity {
    /// Its id.
    pub node: NodeId,
    /// Its certificate.
    certificate: CertificateDer<'static>,
    /// The certificate of the authority.
    authority: CertificateDer<'static>,
    pub(crate) key: PrivateKey,
    /// The directory of the keyring.
    pub(crate) dir: PathBuf,
    is_witness: bool,
}

impl Identity {
    /// Certifies `node` and gives it the data keys.
    ///
    /// # Errors
    /// When its files cannot be written.
    pub fn new(
        node: NodeId,
        key: PrivateKey,
        authority: &Authority,
        data_keys: &[u8],
        dir: PathBuf,
    ) -> anyhow::Result<Self> {
        std::fs::create_dir(&dir)?;
        Keyring::adopt(&dir, &KeySource::File(dir.join("data.key")), data_keys)?;
        let name = node_name(CLUSTER, node);
        let certificate = authority.certify(&name, &key.public_key(), clock::now())?;
        let authority = authority.certificate().clone();
        Ok(Self { node, certificate, authority, key, dir, is_witness: false })
    }

    /// Certifies `node` as a witness. It has no files in `dir`.
    ///
    /// # Errors
    /// When the key cannot be certified.
    pub fn witness(
        node: NodeId,
        key: PrivateKey,
        authority: &Authority,
        dir: PathBuf,
    ) -> anyhow::Result<Self> {
        let name = witness_name(CLUSTER, node);
        let certificate = authority.certify_without_end(&name, &key.public_key())?;
        let authority = authority.certificate().clone();
        Ok(Self { node, certificate, authority, key, dir, is_witness: true })
    }

    pub(crate) fn keyring(&self) -> anyhow::Result<Keyring> {
        Ok(Keyring::load(&self.dir, &KeySource::File(self.dir.join("data.key")))?)
    }

    fn credentials(&self) -> Credentials {
        Credentials {
            cluster: CLUSTER,
            node: self.node,
            authority: self.authority.clone(),
            certificate: self.certificate.clone(),
            key: PrivateKeyDer::Pkcs8(self.key.pkcs8().to_vec().into()),
        }
    }
}

/// How often a host and its node do their periodic work.
#[derive(Clone, Copy)]
pub(crate) struct Pace {
    /// Heartbeats and elections.
    pub(crate) timing: Timing,
    /// Time between two comparisons of the members' states.
    pub(crate) checkpoint: Duration,
    /// How often the host notes whether its node is ready.
    pub(crate) readiness: Duration,
}

impl Default for Pace {
    fn default() -> Self {
        Self {
            timing: Timing::default(),
            checkpoint: Duration::from_secs(1),
            readiness: Duration::from_millis(20),
        }
    }
}

/// A host.
pub struct Host {
    /// Its number, from 0.
    pub number: usize,
    /// Its name in the network.
    pub name: String,
    /// The identity of the node that belongs here, if there is one.
    pub identity: RefCell<Option<Rc<Identity>>>,
    /// Its disk.
    pub disk: RefCell<MemoryDisk>,
    /// The journal of a deputy, on the same disk.
    pub journal: Arc<MemoryJournal>,
    /// The running node, unless it is a witness.
    pub running: RefCell<Option<Handles>>,
    /// The replica of the running node, also of a witness.
    replica: RefCell<Option<Cluster>>,
    /// Whether the node says that it is ready.
    pub is_ready: Cell<bool>,
    /// How often a node has started here.
    pub starts: Cell<u64>,
    /// What its node reads in place of the directories of sources.
    pub people_reader: RefCell<Option<Arc<dyn PeopleReader>>>,
    /// Where its node writes backups.
    backup_folder: RefCell<Option<BackupFolder>>,
    /// The pace from its next start on.
    pub(crate) pace: Cell<Pace>,
    jobs: RefCell<Option<mpsc::UnboundedSender<Job>>>,
    sync: Duration,
    /// How long its processor takes to apply an entry.
    entry_time: Arc<Mutex<Duration>>,
    snapshot_after: Cell<u64>,
}

impl Host {
    /// Makes a host without a node. Its disk takes `sync` to sync, and its node will take a
    /// snapshot after `snapshot_after` entries.
    pub fn new(number: usize, sync: Duration, snapshot_after: u64) -> Self {
        Self {
            number,
            name: format!("n{}", number + 1),
            identity: RefCell::default(),
            disk: RefCell::new(MemoryDisk::new(sync)),
            journal: Arc::default(),
            running: RefCell::default(),
            replica: RefCell::default(),
            is_ready: Cell::new(false),
            starts: Cell::new(0),
            people_reader: RefCell::default(),
            backup_folder: RefCell::default(),
            pace: Cell::default(),
            jobs: RefCell::default(),
            sync,
            entry_time: Arc::default(),
            snapshot_after: Cell::new(snapshot_after),
        }
    }

    /// From now on, its processor takes this long to apply an entry.
    pub fn set_entry_time(&self, time: Duration) {
        *self.entry_time.lock().unwrap_or_else(PoisonError::into_inner) = time;
    }

    /// From its next start on, the node compares its state as rarely as a real one, and takes a snapshot
    /// after `snapshot_after` entries.
    pub fn slow_down(&self, snapshot_after: u64) {
        let checkpoint = Duration::from_secs(60);
        self.pace.set(Pace { checkpoint, readiness: Duration::from_secs(1), ..self.pace.get() });
        self.snapshot_after.set(snapshot_after);
    }

    /// From its next start on, an idle node does little, which is otherwise most of the work of a run.
    /// An election still takes less time than a deputy needs to notice a cut.
    pub fn relax(&self) {
        self.pace.set(Pace {
            timing: Timing {
                heartbeat: Duration::from_millis(500),
                election_min: Duration::from_millis(1_100),
                election_max: Duration::from_millis(1_600),
            },
            checkpoint: Duration::from_secs(60),
            readiness: Duration::from_millis(250),
        });
    }

    /// Has its node write backups into `folder`, now and after each start, until the host is wiped.
    ///
    /// # Panics
    /// When it has a folder already.
    pub fn start_backups(&self, folder: &BackupFolder) {
        assert!(self.backup_folder.replace(Some(folder.clone())).is_none(), "it has a writer");
        self.spawn_backup_writer();
    }

    fn spawn_backup_writer(&self) -> Option<()> {
        let data_dir = self.identity.borrow().as_ref()?.dir.clone();
        let setup = self.backup_folder.borrow().as_ref()?.writer_setup(data_dir);
        self.spawn(move |node| node.admin.write_backups(setup))
    }

    /// Returns the id of the node that belongs here.
    pub fn node(&self) -> Option<NodeId> {
        self.identity.borrow().as_ref().map(|identity| identity.node)
    }

    /// Whether the node that belongs here is a witness.
    pub fn is_witness(&self) -> bool {
        self.identity.borrow().as_ref().is_some_and(|identity| identity.is_witness)
    }

    /// Returns the replica of the node that runs here, a full node or a witness.
    pub fn cluster(&self) -> Option<Cluster> {
        self.replica.borrow().clone()
    }

    /// Returns the sets of voters, as the node here knows them. A decision needs a majority of each
    /// set.
    pub fn configurations(&self) -> Option<Vec<BTreeSet<NodeId>>> {
        Some(self.cluster()?.status().configurations)
    }

    /// Returns the address for its peers.
    pub fn address(&self) -> String {
        format!("{}:{PEERS}", self.name)
    }

    /// From now on the node here can only connect outwards. It learns the members on `hosts`, as
    /// from the answer to its join.
    ///
    /// # Errors
    /// When no node belongs here, or its files cannot be written.
    pub fn put_behind_nat(&self, hosts: &[Rc<Self>]) -> anyhow::Result<()> {
        let identity = self.identity.borrow().clone().context("a node belongs here")?;
        std::fs::create_dir_all(&identity.dir)?;
        drop_connections_to(&self.name);
        let others = hosts.iter().filter(|host| host.number != self.number);
        let contacts = others.filter_map(|host| Some((host.node()?, host.address())));
        Ok(Cluster::save_contacts(&identity.dir, contacts)?)
    }

    /// Does to the disk what a power failure does: some of the writes that were not synced may
    /// survive.
    pub fn lose_power(&self, random: &mut fastrand::Rng) {
        let pending = self.disk.borrow().pending();
        self.stop(random.usize(0..=pending));
    }

    /// Does to the disk what the death of the process does: all writes survive.
    pub fn kill(&self) {
        let pending = self.disk.borrow().pending();
        self.stop(pending);
    }

    /// Forgets the node. So many of the writes that were not synced survive.
    fn stop(&self, survivors: usize) {
        let left = self.disk.borrow().crash(survivors);
        self.disk.replace(left);
        self.running.replace(None);
        self.replica.replace(None);
        self.jobs.replace(None);
        self.is_ready.set(false);
    }

    /// Empties the disk and removes the identity, so that no node belongs here.
    pub fn wipe(&self) {
        self.disk.replace(MemoryDisk::new(self.sync));
        self.journal.lose();
        self.backup_folder.replace(None);
        self.identity.replace(None);
    }

    /// Does something at the node and returns the result. `None`: there is no node, or its power
    /// fails meanwhile.
    pub async fn run<T: 'static, F: Future<Output = T> + 'static>(
        &self,
        work: impl FnOnce(Handles) -> F + 'static,
    ) -> Option<T> {
        let (to, done) = oneshot::channel();
        self.spawn(move |handles| {
            let doing = work(handles);
            async move { drop(to.send(doing.await)) }
        })?;
        done.await.ok()
    }

    /// Starts something at the node and does not wait for it. `None`: there is no node.
    pub fn spawn<F: Future<Output = ()> + 'static>(
        &self,
        work: impl FnOnce(Handles) -> F + 'static,
    ) -> Option<()> {
        let job: Job = Box::new(move |handles| Box::pin(work(handles)));
        self.jobs.borrow().as_ref()?.send(job).ok()
    }
}

/// Whether every node that belongs to one of `hosts` is ready and votes, and no other node votes.
pub fn all_vote(hosts: &[Rc<Host>]) -> bool {
    let members: Vec<_> = hosts.iter().filter(|host| host.node().is_some()).collect();
    let nodes: BTreeSet<_> = members.iter().filter_map(|host| host.node()).collect();
    let votes = |host: &Host| {
        host.configurations().is_some_and(|known| known.as_slice() == [nodes.clone()])
    };
    members.iter().all(|host| host.is_ready.get() && votes(host))
}

/// The software of a host, from its start until its power fails.
///
/// # Errors
/// When its node cannot start.
pub async fn software(host: Rc<Host>) -> turmoil::Result {
    entropy::enter_host(host.number);
    let identity = host.identity.borrow().clone();
    match identity {
        Some(identity) if identity.is_witness => Ok(serve_witness(&host, &identity).await?),
        Some(identity) => Ok(serve(host, &identity).await?),
        None => std::future::pending().await,
    }
}

/// Counts a start of the node, and returns the options that each kind of node has.
fn begin(host: &Host, identity: &Identity) -> anyhow::Result<Options> {
    let start = host.starts.get() + 1;
    host.starts.set(start);
    let key = PrivateKey::from_pkcs8(identity.key.pkcs8())?;
    let entry_time = host.entry_time.clone();
    Ok(Options {
        processor: Some(Arc::new(move || {
            *entry_time.lock().unwrap_or_else(PoisonError::into_inner)
        })),
        transport: Some(Transport::over(Arc::new(SimulatedNet), identity.credentials())?),
        settle: Duration::from_millis(300),
        timing: host.pace.get().timing,
        checkpoint: host.pace.get().checkpoint,
        snapshot_after_entries: Some(host.snapshot_after.get()),
        instance: start << 8 | host.number as u64,
        sign: Arc::new(move |message| key.sign(message).ok()),
        ..Options::new(&identity.dir, identity.node, Arc::new(clock::now))
    })
}

/// Serves the peers of `cluster` in the background.
async fn serve_peers(cluster: Cluster, routes: Routes) -> anyhow::Result<()> {
    let peers = TcpListener::bind(("0.0.0.0", PEERS)).await?;
    spawn_local(async move {
        cluster.serve_peers(SimulatedListener(peers), routes, std::future::pending()).await
    });
    Ok(())
}

/// Runs the witness.
async fn serve_witness(host: &Host, identity: &Identity) -> anyhow::Result<()> {
    let options = Options { is_witness: true, ..begin(host, identity)? };
    let disk = host.disk.borrow().clone();
    let cluster = Cluster::open_in_memory(options, &disk).await?;
    serve_peers(cluster.clone(), Routes::default()).await?;
    host.replica.replace(Some(cluster.clone()));
    let mut readiness = tokio::time::interval(host.pace.get().readiness);
    loop {
        readiness.tick().await;
        host.is_ready.set(cluster.status().is_ready());
    }
}

/// Runs the full node.
async fn serve(host: Rc<Host>, identity: &Identity) -> anyhow::Result<()> {
    let options = begin(&host, identity)?;
    let keys = Arc::new(identity.keyring()?);
    let options = with_keyring(options, &keys);
    let disk = host.disk.borrow().clone();
    let is_founder = host.number == 0 && disk.bounds() == (0, 0) && host.starts.get() == 1;
    let cluster = if is_founder {
        Cluster::create_in_memory(options, host.address(), &disk).await?
    } else {
        Cluster::open_in_memory(options, &disk).await?
    };
    // Real hashes would take more time than everything else together.
    let passwords = PasswordVerifierPool::new(&cheap_hash("nobody")?);
    let reach = Backends {
        directories: Arc::new(Directories::dialling(keys.clone(), None, dial())),
        deliveries: Arc::new(Deliveries::dialling(keys.clone(), dial())),
    };
    let logins =
        Logins::with_password_pool(cluster.clone(), keys.clone(), reach.clone(), passwords);
    let stop = CancellationToken::new();
    let radius_addresses = vec![([0, 0, 0, 0], RADIUS).into()];
    let setup = NodeSetup {
        host: watchword_admin::Host { radius_addresses, ..Default::default() },
        people_reader: host.people_reader.borrow().clone(),
        ..NodeSetup::default()
    };
    let admin = Admin::new(cluster.clone(), keys.clone(), reach, logins.clone(), setup, stop);
    let handles =
        Handles { cluster: cluster.clone(), admin, logins: logins.clone(), keys: keys.clone() };

    spawn_local(follow_data_keys(cluster.clone(), keys.clone()));
    let exchanges = Arc::new(RadiusHandler::new(logins.clone(), keys, &RadiusConfig::default()));
    let (radius, node) = (exchanges.clone(), logins.clone());
    let admin = handles.admin.clone();
    let routes = cluster.with_management(Routes::default(), move |caller, request| {
        let (admin, radius, node) = (admin.clone(), radius.clone(), node.clone());
        async move {
            match PeerRequest::read(&request) {
                PeerRequest::Note(question) => node.deputy.answer_note(question).await,
                PeerRequest::EapRound(round) => radius.answer_forwarded(round).await,
                PeerRequest::Directory(work) => node.verifier.answer_directory_request(work).await,
                PeerRequest::Management(task) => admin.serve_peer(caller, task).await,
            }
        }
    });
    spawn_local(logins.clone().serve_as_deputy(host.journal.clone(), CancellationToken::new()));
    serve_peers(cluster.clone(), routes).await?;
    let applications = SimulatedListener(TcpListener::bind(("0.0.0.0", LDAP)).await?);
    let front = LdapFront::new(logins.binds(), None, LDAP_CONNECTIONS_MAX);
    spawn_local(front.serve(
        applications,
        Port::Plain,
        CancellationToken::new(),
        TaskTracker::new(),
    ));
    for (port, endpoint) in ENDPOINTS {
        let socket = UdpSocket::bind(("0.0.0.0", port)).await?;
        spawn_local(answer(exchanges.clone(), socket, endpoint));
    }

    let (jobs, mut waiting) = mpsc::unbounded_channel::<Job>();
    host.jobs.replace(Some(jobs));
    host.spawn_backup_writer();
    host.running.replace(Some(handles.clone()));
    host.replica.replace(Some(cluster.clone()));
    let mut readiness = tokio::time::interval(host.pace.get().readiness);
    loop {
        tokio::select! {
            biased;
            job = waiting.recv() => {
                let job = job.context("the host is gone")?;
                spawn_local(job(handles.clone()));
            }
            _ = readiness.tick() => host.is_ready.set(cluster.status().is_ready()),
        }
    }
}

/// Makes the keyring use the cluster's current data key, as `watchword serve` does.
async fn follow_data_keys(cluster: Cluster, keys: Arc<Keyring>) {
    let mut changes = cluster.changes();
    loop {
        if let Err(error) = keys.follow(&cluster.look(|state| *state.data_keys())) {
            tracing::error!(%error, "cannot update the keyring");
        }
        if changes.changed().await.is_err() {
            return;
        }
    }
}

/// Answers RADIUS.
async fn answer(
    exchanges: Arc<RadiusHandler>,
    socket: UdpSocket,
    endpoint: Endpoint,
) -> std::io::Result<()> {
    let own_address = socket.local_addr()?.ip();
    let socket = Rc::new(socket);
    let mut buffer = vec![0; 4096];
    loop {
        let (length, source) = socket.recv_from(&mut buffer).await?;
        match exchanges.receive(&buffer[..length], source, own_address, endpoint) {
            Disposition::Dropped => {}
            Disposition::Answer(reply) => drop(socket.send_to(&reply, source).await),
            Disposition::Checked(checked) => {
                let (exchanges, socket) = (exchanges.clone(), socket.clone());
                spawn_local(async move {
                    if let Some(reply) = exchanges.answer(checked).await {
                        // If a reply is lost, the client asks again.
                        drop(socket.send_to(&reply, source).await);
                    }
                });
            }
        }
    }
}
