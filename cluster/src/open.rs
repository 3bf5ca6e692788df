//! Opens a replica from a directory, and closes it.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use futures::StreamExt as _;
use openraft::alias::JoinHandleOf;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::entry::RaftEntry as _;
use openraft::type_config::TypeConfigExt;
use openraft::{BasicNode, RaftLogReader};
use rustls::pki_types::CertificateDer;
use watchword_archive::{Archive, Files, Memory};
use watchword_base::accept_loop::Listener;
use watchword_base::compiled_here;
use watchword_proto::peer_server::PeerServer;

use crate::blocking::off_thread;
use crate::cut_off;
use crate::log::block::log_id;
use crate::log::medium::{Medium, RecoveredStore, StoreRequest};
use crate::log::memory_disk::MemoryDisk;
use crate::log::payload::Payload;
use crate::log::raft_log::LogStore;
use crate::log::snapshot::SnapshotSlot;
use crate::log::{group_commit, snapshot_schedule};
use crate::member::health_poll::HealthPoll;
use crate::member::leader_contact::LeaderContact;
use crate::member::leader_quorum::Quorum;
use crate::member::leader_transfer::ProposalGate;
use crate::member::left_behind::LeftBehind;
use crate::member::raft_membership::MembershipTiming;
use crate::member::rollback_guard::{OwnPromises, PeerPromises};
use crate::member::split_brain::RecoveryRecord;
use crate::member::{discovery, election, health_poll, raft_membership, split_brain};
use crate::options::Options;
use crate::peer::client::{CONNECTION_WINDOW, MESSAGE_BYTES_MAX, Network, STREAM_WINDOW};
use crate::peer::dispatch::Dispatch;
use crate::peer::idle_timeout::{PING_AFTER, PING_TIMEOUT};
use crate::peer::listener;
use crate::peer::reverse::{Holders, Offering};
use crate::peer::service::PeerService;
use crate::peer::socket::Stream;
use crate::peer::transport::{Credentials, Transport, TransportError};
use crate::propose::{Proposer, Route};
use crate::raft_types::{Membership, NodeId, Raft, RaftEntry, TypeConfig};
use crate::read::ReadRounds;
use crate::runtime::Runtimes;
use crate::state_machine::StateMachine;
use crate::status::is_sole_voter;
use crate::storage::OpenError;
use crate::store_erasure::StoreErasure;
use crate::transfer::sealed::receiver::Arriving;
use crate::transfer::spool::Spool;
use crate::witness::allow_list::CheckedRoutes;
use crate::witness::interim::{self, RefusedCandidates};
use crate::witness::kind::NodeKind;
use crate::witness::store::SealedStore;
use crate::witness::{HAS_NO_STATE, refresh};
use crate::{
    Cluster, Inner, history, history_folder, history_signature, history_upkeep, options, storage,
    transfer,
};

/// Entries that are replayed at once.
const REPLAYED_AT_ONCE: u64 = 4_096;
/// The same on a witness. Its memory must stay small even if all are of the longest kind.
const REPLAYED_AT_ONCE_BY_WITNESS: u64 = 64;

/// The replica cannot be closed properly.
#[derive(Debug, thiserror::Error)]
pub enum ShutdownError {
    /// The replication did not stop.
    #[error("cannot shut Raft down: {0}")]
    Raft(String),
    /// The store could not be written and closed.
    #[error("the store could not be closed")]
    Store(#[source] io::Error),
}

/// The peers cannot be served.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The replica was opened without one.
    #[error("cluster networking is not enabled on this node")]
    NoTransport,
    /// The server failed.
    #[error("the cluster listener failed")]
    Server(#[source] tonic::transport::Error),
}

/// No leader was found in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("no leader found within {0:?}")]
pub struct NoLeader(pub Duration);

/// A snapshot could not be taken.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot create the snapshot: {reason}")]
pub struct SnapshotFailed {
    /// The reason.
    pub reason: String,
}

impl Cluster {
    /// Creates an empty store with this node as the only voter, and opens it.
    ///
    /// `address` is where its peers will reach it.
    ///
    /// # Errors
    /// When there is a store already, or the file system fails. A store that was not finished does
    /// not count as one.
    pub async fn create(options: Options, address: String) -> Result<Self, OpenError> {
        let first = first_entry(options.node_id, address);
        create_store(&options.data_dir, options.node_id, Some(first)).await?;
        Self::open(options).await
    }

    /// Creates an empty store for a node that was admitted to a cluster: it waits for the leader to
    /// bring it everything.
    ///
    /// # Errors
    /// As [`Cluster::create`].
    pub async fn create_empty(options: &Options) -> Result<(), OpenError> {
        create_store(&options.data_dir, options.node_id, None).await
    }

    /// Whether there is a store in `data_dir`. An unfinished store does not count.
    ///
    /// # Errors
    /// When the directory cannot be read.
    pub fn is_made(data_dir: &Path) -> io::Result<bool> {
        storage::exists(data_dir)
    }

    /// Whether the node in `data_dir` knows that it was removed from its cluster.
    pub fn was_removed(data_dir: &Path) -> bool {
        storage::removed_marker(data_dir).exists()
    }

    /// Shows other credentials from the next connection on.
    ///
    /// # Errors
    /// When they are invalid; then nothing changes.
    pub fn renew(&self, credentials: Credentials) -> Result<(), TransportError> {
        self.inner.transport.as_ref().map_or(Ok(()), |transport| transport.renew(credentials))
    }

    /// Returns the certificates that this node shows to the others: its own, and the one of the
    /// cluster's authority.
    pub fn certificates(&self) -> Vec<CertificateDer<'static>> {
        self.inner.transport.as_ref().map(Transport::certificates).unwrap_or_default()
    }

    /// Serves peers on `listener`, and `routes` besides, until `stop` completes. A node runs this by
    /// [`Cluster::spawn_with_raft`].
    ///
    /// # Errors
    /// When the server fails, or this replica has no transport.
    pub async fn serve_peers(
        &self,
        listener: impl Listener<Stream: Stream + 'static>,
        routes: tonic::service::Routes,
        stop: impl Future<Output = ()>,
    ) -> Result<(), ServeError> {
        self.serve_peers_and_guests(listener, routes, None, stop).await
    }

    /// The same, with another protocol on that port.
    ///
    /// # Errors
    /// As [`Cluster::serve_peers`].
    pub async fn serve_peers_and_guests(
        &self,
        listener: impl Listener<Stream: Stream + 'static>,
        routes: tonic::service::Routes,
        guests: Option<Arc<dyn listener::GuestProtocol>>,
        stop: impl Future<Output = ()>,
    ) -> Result<(), ServeError> {
        let transport = self.inner.transport.as_ref().ok_or(ServeError::NoTransport)?;
        let (streams, reception) =
            listener::receive(transport.clone(), self.clone(), listener, guests);
        // Fused, because the server of a node that stops by itself asks for another stream after
        // the last one.
        let streams = futures::stream::unfold(streams, async |mut streams| {
            streams.recv().await.map(|stream| (stream, streams))
        });
        let streams = streams.fuse();
        let service = PeerServer::new(PeerService(self.clone()))
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX);
        let routes = routes.add_service(service).prepare();
        let routes = CheckedRoutes { routes, own_kind: self.inner.network.own_kind() };
        let routes = Dispatch { routes, runtimes: self.inner.runtimes.clone() };
        let server = tonic::transport::Server::builder()
            .initial_stream_window_size(STREAM_WINDOW)
            .initial_connection_window_size(CONNECTION_WINDOW)
            .http2_keepalive_interval(Some(PING_AFTER))
            .http2_keepalive_timeout(Some(PING_TIMEOUT))
            .serve_with_incoming_shutdown(routes, streams, stop);
        self.inner.served.notify_one();
        let served = server.await.map_err(ServeError::Server);
        // The server has dropped the streams, so the port is free when this returns.
        if let Err(error) = reception.await {
            tracing::error!(%error, "the peer listener failed");
        }
        served
    }

    /// Opens the existing store.
    ///
    /// A sole voter elects itself before this returns, if its store lets it.
    ///
    /// # Errors
    /// When there is no store, it is in use, damaged or older than what this node has promised.
    pub async fn open(options: Options) -> Result<Self, OpenError> {
        let (disk, recovered) =
            open_store_as(&options.data_dir, options.node_id, options.read_only).await?;
        Self::start(options, disk, None, recovered).await
    }

    /// Like [`Cluster::create`], on an empty disk in memory.
    ///
    /// # Errors
    /// When the disk holds a store already.
    pub async fn create_in_memory(
        options: Options,
        address: String,
        disk: &MemoryDisk,
    ) -> Result<Self, OpenError> {
        if !disk.is_empty() {
            return Err(OpenError::Exists(options.data_dir));
        }
        let first = first_entry(options.node_id, address);
        disk.create(options.node_id, Some(&first)).map_err(failed(&options.data_dir))?;
        Self::open_in_memory(options, disk).await
    }

    /// Like [`Cluster::open`], on a disk in memory. An empty one is that of a node which was
    /// admitted and waits for the leader to bring it everything.
    ///
    /// # Errors
    /// When the replication cannot be started.
    pub async fn open_in_memory(options: Options, disk: &MemoryDisk) -> Result<Self, OpenError> {
        if disk.is_empty() {
            disk.create(options.node_id, None).map_err(failed(&options.data_dir))?;
        }
        let (medium, recovered) = disk.open(options.node_id)?;
        let archive = disk.archive().map_err(failed(&options.data_dir))?;
        Self::start(options, medium, Some(archive), recovered).await
    }

    /// Brings the state up to date, then starts the replication. Without an `archive`, it opens the
    /// one in the data directory.
    #[compiled_here]
    pub(crate) async fn start(
        options: Options,
        medium: Medium,
        archive: Option<Archive>,
        recovered: RecoveredStore,
    ) -> Result<Self, OpenError> {
        let failed = failed(&options.data_dir);
        let config = Arc::new(options::config(&options)?);
        let node_id = options.node_id;
        let offering = Offering::load(&options).map_err(&failed)?;
        let sole_voter = recovered
            .effective_membership()
            .is_some_and(|stored| is_sole_voter(stored.membership(), node_id));
        if sole_voter {
            // No other node can hold a different log, so all of it is committed.
            medium.progress().set_committed(recovered.last);
        }
        let runtimes = Runtimes::new(options.raft_runtime.clone());
        let log = LogStore::new(node_id, medium.clone(), &recovered);
        if options.is_witness {
            log.limit_for_witness();
        }
        let snapshot_slot = SnapshotSlot::new(medium.clone(), recovered.snapshot.clone());
        let checkpoints = Arc::default();
        // An operator who wants frequent snapshots still wants a slow node to catch up.
        let timeout_entries = options
            .snapshot_after_entries
            .unwrap_or(0)
            .max(options::SNAPSHOT_AFTER_ENTRIES)
            .saturating_mul(3);
        let hold = snapshot_slot.hold().clone();
        // A simulation has no files.
        let has_files = storage::exists(&options.data_dir).map_err(&failed)?;
        let spool = Spool::new(has_files.then_some(options.data_dir.as_path()));
        // The folder can only be checked against the snapshot. Until that is loaded, which makes no
        // records, an empty archive stands in.
        let data_dir = archive.is_none().then(|| options.data_dir.clone());
        let archive = archive.map_or_else(|| history::open(Files::Memory(Memory::default())), Ok);
        let mut archive = archive.map_err(io::Error::other).map_err(&failed)?;
        let mut state_machine = StateMachine::new(
            snapshot_slot.clone(),
            archive.clone(),
            Arc::clone(&checkpoints),
            timeout_entries,
        )
        .of_kind(options.kind())
        .running_on(runtimes.clone(), options.processor.clone());
        let (sealed_store, at_once) = match options.kind() {
            NodeKind::Full => (None, REPLAYED_AT_ONCE),
            NodeKind::Witness => {
                let store = SealedStore::open(log.clone(), snapshot_slot.clone()).await;
                (Some(store.map_err(&failed)?), REPLAYED_AT_ONCE_BY_WITNESS)
            }
        };
        state_machine.restore().await.map_err(&failed)?;
        if let Some(dir) = data_dir.clone() {
            let snapshot = state_machine.view().look(|state| state.history().clone());
            let opened = off_thread(move || history_folder::open(&dir, &snapshot)).await;
            archive = opened.flatten().map_err(&failed)?;
            state_machine.set_archive(archive.clone());
        }
        replay_log(&mut state_machine, &log, &medium, at_once).await.map_err(failed)?;
        let view = state_machine.view();
        let applying = state_machine.alive();
        let apart = view.look(|state| RecoveryRecord::read(&options.data_dir, state));
        let apart =
            apart.map_err(|source| OpenError::Io { dir: options.data_dir.clone(), source })?;
        // Only `recover` and `restore` begin an epoch, and they work on a store that no process has open.
        let epoch = options.epoch.max(view.look(|state| state.nodes().epoch()));
        let given = OwnPromises::new(&recovered);
        let promises = PeerPromises::new(recovered.promises);
        let network =
            Network::new(&options, epoch, promises, view.clone()).running_on(runtimes.clone());
        let raft = runtimes
            .on_raft(Raft::new(node_id, config, network.clone(), log.clone(), state_machine))
            .await
            .map_err(|panic| OpenError::Raft(panic.to_string()))?
            .map_err(|fatal| OpenError::Raft(fatal.to_string()))?;
        let timeouts = network.timeouts().clone();
        let contact = Arc::new(LeaderContact::new(timeouts.clone()));
        let survey = HealthPoll::new(options.clock.clone(), checkpoints, timeouts.clone());
        let survey = Arc::new(survey.with_kinds(network.own_kind(), network.kinds().clone()));
        network.watch(Quorum::new(raft.metrics(), timeouts.clone()), survey.clone());
        let halt = ProposalGate::default();
        let transport = options.transport.clone();
        let cluster = Self {
            inner: Arc::new(Inner {
                proposer: Proposer::start(Route {
                    raft: raft.clone(),
                    medium: medium.clone(),
                    network: network.clone(),
                    view: view.clone(),
                    contact: contact.clone(),
                    survey: survey.clone(),
                    halt: halt.clone(),
                    node_id,
                    overdue: AtomicUsize::new(0),
                }),
                raft,
                runtimes: runtimes.clone(),
                view,
                medium,
                log: log.clone(),
                archive,
                spool,
                fetch: tokio::sync::Mutex::default(),
                given,
                clock: options.clock,
                node_id,
                network,
                contact,
                drained: AtomicBool::new(false),
                stopping: AtomicBool::new(options.read_only),
                hand_over: tokio::sync::Mutex::default(),
                halt,
                apart,
                left_behind: LeftBehind::default(),
                applying,
                served: tokio::sync::Notify::new(),
                searched: ArcSwap::default(),
                transport: options.transport,
                offering,
                holders: Holders::default(),
                survey,
                sealed_store,
                arriving: Arriving::default(),
                refused: RefusedCandidates::default(),
                read_rounds: ReadRounds::default(),
                last_contact: cut_off::LastContact::new(),
                version: options.version,
                instance: options.instance,
                keep_key: options.keep_key,
                sign: options.sign,
                tombstone_key: options.tombstone_key,
                is_synchronised: options.is_synchronised,
            }),
        };
        if options.read_only {
            let stopped = cluster.inner.raft.shutdown().await;
            return stopped.map(|()| cluster).map_err(|error| OpenError::Raft(error.to_string()));
        }
        drop(runtimes.spawn_on_raft(election::keep(cluster.clone())));
        drop(TypeConfig::spawn(cut_off::keep(cluster.clone())));
        drop(runtimes.spawn_on_raft(health_poll::keep(cluster.clone())));
        drop(TypeConfig::spawn(transfer::watch::keep(cluster.clone(), hold)));
        if cluster.inner.apart.is_some() {
            drop(TypeConfig::spawn(split_brain::keep(cluster.clone())));
        }
        drop(
            transport
                .map(|transport| TypeConfig::spawn(discovery::keep(cluster.clone(), transport))),
        );
        let erasure = StoreErasure {
            cluster: cluster.clone(),
            log,
            data_dir: data_dir.clone(),
            rewritten: recovered.rewritten,
        };
        drop(TypeConfig::spawn(erasure.keep(options.checkpoint)));
        let pace = MembershipTiming { settle: options.settle, checkpoint: options.checkpoint };
        if options.is_witness {
            drop(TypeConfig::spawn(interim::keep(cluster.clone())));
        } else {
            let upkeep = history_upkeep::keep(cluster.clone(), data_dir, options.history_grace);
            drop(TypeConfig::spawn(upkeep));
            drop(TypeConfig::spawn(history_signature::keep(cluster.clone(), options.checkpoint)));
            drop(TypeConfig::spawn(raft_membership::keep(cluster.clone(), pace)));
            if options.snapshot_after_entries.is_none() {
                let schedule = snapshot_schedule::keep(cluster.clone(), snapshot_slot.clone());
                drop(TypeConfig::spawn(schedule));
            }
            drop(TypeConfig::spawn(refresh::keep(cluster.clone(), snapshot_slot)));
        }
        // No other node may lead before its clock was compared with others. A sole voter has nobody
        // to compare with. It proposes nothing before it has asked the others whether it still
        // belongs to the cluster.
        if sole_voter {
            let elected = cluster.inner.raft.trigger().elect(false).await;
            elected.map_err(|fatal| OpenError::Raft(cluster.stop_reason(&fatal)))?;
            if let Err(error) = cluster.wait_for_leader(timeouts.quorum_silence()).await {
                tracing::warn!(%error, "the only voter has not elected itself yet");
            }
        }
        Ok(cluster)
    }

    /// Waits until there is a leader, this node or another.
    ///
    /// # Errors
    /// When there is none after `timeout`, or this node has stopped.
    #[compiled_here]
    pub async fn wait_for_leader(&self, timeout: Duration) -> Result<(), NoLeader> {
        self.inner
            .raft
            .wait(Some(timeout))
            .metrics(|metrics| metrics.current_leader.is_some(), "a leader")
            .await
            .map(drop)
            .map_err(|_| NoLeader(timeout))
    }

    /// Takes a snapshot now, durable when this returns, and gives the index of the last entry in
    /// it. Proposals go on meanwhile.
    ///
    /// # Errors
    /// When this node has stopped or its store fails.
    #[compiled_here]
    pub async fn snapshot(&self) -> Result<u64, SnapshotFailed> {
        if self.runs_as_witness() {
            return Err(SnapshotFailed { reason: HAS_NO_STATE.to_owned() });
        }
        let stopped = || SnapshotFailed {
            reason: self.fault().unwrap_or("replication has stopped").to_owned(),
        };
        let mut metrics = self.inner.raft.metrics();
        let target = metrics.borrow_watched().last_applied;
        loop {
            let before = {
                let metrics = metrics.borrow_watched();
                metrics.running_state.clone().map_err(|_| stopped())?;
                metrics.snapshot
            };
            if before >= target {
                return Ok(before.map_or(0, |id| id.index));
            }
            // A snapshot that is being taken already may be too old. Then another one follows it.
            let triggered = self.inner.raft.trigger().snapshot().await;
            triggered.map_err(|_| stopped())?;
            loop {
                metrics.changed().await.map_err(|_| stopped())?;
                let metrics = metrics.borrow_watched();
                if metrics.snapshot != before || metrics.running_state.is_err() {
                    break;
                }
            }
        }
    }

    /// Stops, writes what is left and closes the store, so that it can be opened again. Other
    /// handles of this replica get errors from then on.
    ///
    /// # Errors
    /// When the store has failed, now or before.
    #[compiled_here]
    pub async fn shutdown(self) -> Result<(), ShutdownError> {
        self.inner.stopping.store(true, Ordering::Relaxed);
        let stopped = self.inner.raft.shutdown().await;
        self.wait_for_state_machine().await;
        let archive = self.inner.archive.clone();
        // If this fails, the log makes the last records again.
        drop(off_thread(move || archive.close()).await);
        let closed = self.inner.medium.call(|done| StoreRequest::Close { done }).await;
        stopped.map_err(|error| ShutdownError::Raft(error.to_string()))?;
        closed.map_err(ShutdownError::Store)
    }

    /// Returns once nothing is applied any more. openraft's shutdown does not wait for its state
    /// machine, which still works through the entries that it was given.
    pub(crate) async fn wait_for_state_machine(&self) {
        let mut applying = self.inner.applying.clone();
        while applying.changed().await.is_ok() {}
    }
}

/// The first entry of every log: a membership of this node alone.
fn first_entry(node_id: NodeId, address: String) -> RaftEntry {
    let membership = Membership::from(BTreeMap::from([(node_id, BasicNode::new(address))]));
    RaftEntry::new(log_id(0, node_id, 0), Payload::Membership(membership))
}

/// Applies what is known to be committed after the snapshot.
///
/// openraft would do the same, in small steps and with a line in its log for each.
async fn replay_log(
    state_machine: &mut StateMachine,
    log: &LogStore,
    medium: &Medium,
    at_once: u64,
) -> io::Result<()> {
    let end = medium.progress().committed().map_or(0, |committed| committed.index + 1);
    let mut from = state_machine.applied().map_or(0, |applied| applied.index + 1);
    // The store reads and decodes the next entries while these are applied.
    let next = |from: u64| (from < end).then(|| read_ahead(log, from, end.min(from + at_once)));
    let mut reading = next(from);
    while let Some(read) = reading.take() {
        let entries = read.await.map_err(io::Error::other)??;
        if entries.is_empty() {
            return Err(io::Error::other(format!("entry {from} is missing from the log")));
        }
        from += entries.len() as u64;
        reading = next(from);
        state_machine.replay(&entries)?;
    }
    Ok(())
}

fn read_ahead(
    log: &LogStore,
    from: u64,
    to: u64,
) -> JoinHandleOf<TypeConfig, io::Result<Vec<RaftEntry>>> {
    let mut log = log.clone();
    TypeConfig::spawn(async move { log.try_get_log_entries(from..to).await })
}

/// Creates a store that holds `first` as its only entry, or none.
pub(crate) async fn create_store(
    data_dir: &Path,
    node_id: NodeId,
    first: Option<RaftEntry>,
) -> Result<(), OpenError> {
    let dir = data_dir.to_owned();
    let create = move || {
        storage::create(&dir, node_id, first.as_ref())?;
        history_folder::set_aside(&dir).map_err(failed(&dir))
    };
    off_thread(create).await.map_err(failed(data_dir))?
}

/// Opens the store, and hands it to its thread.
pub(crate) async fn open_store(
    data_dir: &Path,
    node_id: NodeId,
) -> Result<(Medium, RecoveredStore), OpenError> {
    open_store_as(data_dir, node_id, false).await
}

async fn open_store_as(
    data_dir: &Path,
    node_id: NodeId,
    is_removed: bool,
) -> Result<(Medium, RecoveredStore), OpenError> {
    let dir = data_dir.to_owned();
    let opening = off_thread(move || storage::open_as(&dir, Some(node_id), is_removed));
    let (storage, recovered) = opening.await.map_err(failed(data_dir))??;
    let medium = group_commit::start(storage, &recovered).map_err(failed(data_dir))?;
    Ok((medium, recovered))
}

/// Makes an error about the store in `data_dir`.
pub(crate) fn failed(data_dir: &Path) -> impl Fn(io::Error) -> OpenError + use<> {
    let dir = data_dir.to_owned();
    move |source| OpenError::Io { dir: dir.clone(), source }
}
