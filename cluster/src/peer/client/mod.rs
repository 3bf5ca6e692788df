//! The connections of this node to its peers.
//!
//! One connection per peer carries everything but snapshots and the archive, which have their own
//! so that they delay nobody.

mod connector;
mod raft_peer;

use std::collections::BTreeMap;
use std::error::Error as StdError;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tonic::metadata::{Binary, MetadataMap, MetadataValue};
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Status};
use watchword_core::format::codec;
use watchword_proto::Frame;
use watchword_proto::management_client::ManagementClient;
use watchword_proto::peer_client::PeerClient;

use crate::member::discovery::DiscoveredAddresses;
use crate::member::divergence::DIVERGED;
use crate::member::health_poll::HealthPoll;
use crate::member::leader_quorum::Quorum;
use crate::member::rollback_guard::{PeerPromises, remind};
use crate::options::Options;
use crate::peer::commit_notice::CommitNotices;
use crate::peer::heartbeat::RestingLearners;
use crate::peer::idle_timeout::{PING_AFTER, PING_TIMEOUT};
use crate::peer::reverse::ParkedConnections;
use crate::peer::service::{LEFT_BEHIND, REMOVED, REMOVED_FOR_GOOD, REMOVED_WITNESS};
use crate::peer::transport::Transport;
use crate::raft_types::{Instant, NodeId, TypeConfig, Vote};
use crate::runtime::Runtimes;
use crate::state_machine::AppliedState;
use crate::storage;
use crate::timeouts::Timeouts;
use crate::transfer::progress::Transfers;
use crate::witness::allow_list::CheckedChannel;
use crate::witness::boundary::Boundary;
use crate::witness::kind::{NodeKind, ProvedKinds};
use connector::{ConnectionErrors, Connector};

/// Flow control: what may be on its way in one stream and one connection.
pub(crate) const STREAM_WINDOW: u32 = 4 * 1024 * 1024;
pub(crate) const CONNECTION_WINDOW: u32 = 16 * 1024 * 1024;
/// Longest message, in bytes; the longest that is sent, a forwarded batch, is a quarter of it.
pub(crate) const MESSAGE_BYTES_MAX: usize = 8 * 1024 * 1024;
/// By how many terms a witness may be ahead. Each term takes an election that a quorum has allowed.
const TERM_LEAP_MAX: u64 = 1 << 20;
/// Memory that decoding a message may claim.
const MESSAGE_MEMORY_MAX: usize = 64 * 1024 * 1024;

/// A connection that has not been used for so long is closed.
const UNUSED_MAX: Duration = Duration::from_secs(15);

/// Encodes a message.
pub(crate) fn frame<T: Serialize>(message: &T) -> Result<Frame, Status> {
    let data = codec::encode(message).map_err(|error| Status::internal(error.to_string()))?;
    Ok(Frame { data: data.into(), ..Frame::default() })
}

/// The inverse of [`frame`].
pub(crate) fn open<T: DeserializeOwned>(frame: &Frame) -> Result<T, Status> {
    codec::decode::<T, MESSAGE_MEMORY_MAX>(&frame.data)
        .map_err(|error| Status::invalid_argument(error.to_string()))
}

/// Gives out connections to peers. Clones share them.
#[derive(Clone)]
pub(crate) struct Network {
    transport: Option<Transport>,
    /// This node.
    me: NodeId,
    own_kind: NodeKind,
    kinds: ProvedKinds,
    boundary: Arc<Boundary>,
    peers: Arc<Mutex<BTreeMap<(NodeId, Lane), KnownPeer>>>,
    /// The addresses of the members, from the latest membership.
    addresses: Arc<Mutex<BTreeMap<NodeId, String>>>,
    /// New addresses of members that do not answer at the recorded ones.
    found: DiscoveredAddresses,
    /// The connections that members offer which this node does not reach.
    parked: ParkedConnections,
    connection_errors: ConnectionErrors,
    /// Whether this node knows that it was removed.
    removed: Arc<AtomicBool>,
    /// Whether it knew that at its start, and runs only to be read.
    read_only: bool,
    /// Whether it has removed itself, because the cluster has lost entries that it has committed.
    diverged: Arc<AtomicBool>,
    /// The directory in which this node records that it was removed, or what it has forgotten, so
    /// that it still knows this after a restart.
    data_dir: Arc<Path>,
    /// The promise that this node has forgotten, once a member has reminded it.
    forgotten: Arc<OnceLock<String>>,
    /// The latest epoch that this node knows. If it is later than this node's own, the cluster has
    /// continued without it, and this node must not even help others any more.
    latest_epoch: Arc<AtomicU64>,
    /// This node's epoch.
    epoch: u64,
    /// Says whether this node has a quorum, for its followers; set as soon as the replica runs.
    quorum: Arc<OnceLock<Quorum>>,
    /// The reports of the members; set at the same time.
    survey: Arc<OnceLock<Arc<HealthPoll>>>,
    timeouts: Timeouts,
    /// The promises of the members to this node.
    promises: PeerPromises,
    transfers: Transfers,
    resting: RestingLearners,
    notices: CommitNotices,
    runtimes: Runtimes,
}

/// A handle to what a peer serves.
pub(crate) type PeerHandle = PeerClient<InterceptedService<CheckedChannel, CallInterceptor>>;

/// A handle to the management of a peer.
pub(crate) type ManagementHandle =
    ManagementClient<InterceptedService<CheckedChannel, CallInterceptor>>;

/// Adds this node's epoch to every call, and what it remembers of the other node.
#[derive(Clone)]
pub(crate) struct CallInterceptor {
    epoch: u64,
    reminder: Option<MetadataValue<Binary>>,
}

impl Interceptor for CallInterceptor {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        request.metadata_mut().insert(EPOCH, MetadataValue::from(self.epoch));
        remind(request.metadata_mut(), self.reminder.clone());
        Ok(request)
    }
}

/// Name of the epoch in the metadata of a call.
const EPOCH: &str = "watchword-epoch";

/// The caller's epoch, from the metadata of a call.
pub(crate) fn epoch_of(metadata: &MetadataMap) -> Option<u64> {
    metadata.get(EPOCH)?.to_str().ok()?.parse().ok()
}

/// The purpose of a connection.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lane {
    Urgent,
    Bulk,
}

struct KnownPeer {
    /// When the last call began.
    used: Instant,
    address: String,
    channel: Channel,
}

impl Network {
    /// Connections by the transport; without one, no peer can be reached.
    pub(crate) fn new(
        options: &Options,
        epoch: u64,
        promises: PeerPromises,
        view: Arc<AppliedState>,
    ) -> Self {
        let kinds = options.transport.as_ref().map(Transport::kinds).cloned().unwrap_or_default();
        let has_diverged =
            options.read_only && storage::diverged_marker(&options.data_dir).exists();
        Self {
            transport: options.transport.clone(),
            me: options.node_id,
            own_kind: options.kind(),
            boundary: Arc::new(Boundary::new(options, epoch, kinds.clone(), view)),
            kinds,
            peers: Arc::default(),
            addresses: Arc::default(),
            found: DiscoveredAddresses::default(),
            parked: ParkedConnections::default(),
            connection_errors: ConnectionErrors::default(),
            removed: Arc::new(AtomicBool::new(options.read_only)),
            read_only: options.read_only,
            diverged: Arc::new(AtomicBool::new(has_diverged)),
            forgotten: Arc::default(),
            data_dir: options.data_dir.as_path().into(),
            latest_epoch: Arc::new(AtomicU64::new(epoch)),
            epoch,
            quorum: Arc::default(),
            survey: Arc::default(),
            timeouts: Timeouts::new(options.timing),
            promises,
            transfers: Transfers::default(),
            resting: RestingLearners::default(),
            notices: CommitNotices::default(),
            runtimes: Runtimes::default(),
        }
    }

    /// The same, with its connections on Raft's runtime.
    pub(crate) fn running_on(self, runtimes: Runtimes) -> Self {
        Self { runtimes, ..self }
    }

    /// Returns the kind of this node.
    pub(crate) fn own_kind(&self) -> NodeKind {
        self.own_kind
    }

    /// Returns the kinds that the other nodes have proved.
    pub(crate) fn kinds(&self) -> &ProvedKinds {
        &self.kinds
    }

    /// Returns what seals and opens data for witnesses.
    pub(crate) fn boundary(&self) -> &Boundary {
        &self.boundary
    }

    /// Whether `node` may end this node for good, by saying that it was removed, was left behind or
    /// has forgotten a promise. A witness may not.
    pub(crate) fn obeys(&self, node: NodeId) -> bool {
        !self.kinds.is_witness(node)
    }

    /// Refuses a `vote` from a witness whose term is implausibly far ahead. A node never forgets a
    /// term, and after the last one no leader could be elected any more.
    pub(crate) fn check_term(&self, node: NodeId, vote: Vote) -> Result<(), Status> {
        let own = || self.quorum.get().map_or(0, |quorum| quorum.look(|it| it.current_term));
        if self.obeys(node) || vote.leader_id.term.saturating_sub(own()) <= TERM_LEAP_MAX {
            return Ok(());
        }
        Err(self.boundary.refusal(node, "the term of a witness is too far ahead", vote))
    }

    /// Returns the transfers of data to and from this node.
    pub(crate) fn transfers(&self) -> &Transfers {
        &self.transfers
    }

    /// Returns the learners that rest while this node leads.
    pub(crate) fn resting(&self) -> &RestingLearners {
        &self.resting
    }

    /// Returns what decides when followers are told of commits.
    pub(crate) fn notices(&self) -> &CommitNotices {
        &self.notices
    }

    /// Closes the connections that this node has stopped using, because their pings cost traffic.
    /// Calls that are under way go on.
    pub(crate) fn close_unused(&self) {
        let mut peers = self.peers.lock().unwrap_or_else(PoisonError::into_inner);
        peers.retain(|_, known| known.used.elapsed() < UNUSED_MAX);
        self.connection_errors.all().retain(|node, _| peers.keys().any(|(id, _)| id == node));
    }

    /// Returns the promises of the members to this node.
    pub(crate) fn promises(&self) -> &PeerPromises {
        &self.promises
    }

    /// Returns the round trips to the members, and the time-outs that follow from them.
    pub(crate) fn timeouts(&self) -> &Timeouts {
        &self.timeouts
    }

    /// Notes where the members are reached.
    pub(crate) fn note_addresses(&self, members: &BTreeMap<NodeId, String>) {
        let mut addresses = self.addresses.lock().unwrap_or_else(PoisonError::into_inner);
        if *addresses != *members {
            addresses.clone_from(members);
        }
    }

    /// Returns the new addresses of members that do not answer at the recorded ones.
    pub(crate) fn found(&self) -> &DiscoveredAddresses {
        &self.found
    }

    /// Returns the connections that members offer.
    pub(crate) fn parked(&self) -> &ParkedConnections {
        &self.parked
    }

    /// Returns the address at which `node` was not reached at the last attempt, and the reason.
    pub(crate) fn connection_error(&self, node: NodeId) -> Option<String> {
        self.connection_errors.all().get(&node).cloned()
    }

    /// Sets the sources of what this node needs while it leads.
    pub(crate) fn watch(&self, quorum: Quorum, survey: Arc<HealthPoll>) {
        drop(self.quorum.set(quorum));
        drop(self.survey.set(survey));
    }

    /// This node's epoch.
    pub(crate) fn epoch(&self) -> u64 {
        self.epoch
    }

    /// Whether this node knows that it was removed.
    pub(crate) fn is_removed(&self) -> bool {
        self.removed.load(Ordering::Relaxed)
    }

    /// Returns the promise that this node has forgotten, if it knows of one.
    pub(crate) fn forgotten(&self) -> Option<&str> {
        self.forgotten.get().map(String::as_str)
    }

    /// Notes that this node has forgotten what it has promised. It says so again at each start,
    /// even if no member reminds it then.
    pub(crate) fn note_forgotten(&self, what: String) {
        if self.forgotten.set(what).is_ok() {
            let what = self.forgotten().unwrap_or_default();
            tracing::error!("{what}");
            write_marker(&storage::outdated_marker(&self.data_dir), what);
        }
    }

    /// Whether the cluster went on in a later epoch, without this node.
    pub(crate) fn is_fenced(&self) -> bool {
        self.latest_epoch.load(Ordering::Relaxed) > self.epoch
    }

    /// Whether this node takes part in nothing any more, but can be read.
    pub(crate) fn is_left_behind(&self) -> bool {
        self.is_fenced() || self.has_diverged() || self.read_only
    }

    /// Whether the cluster has lost entries that this node has committed.
    pub(crate) fn has_diverged(&self) -> bool {
        self.diverged.load(Ordering::Relaxed)
    }

    /// Notes that, for ever. The node also counts as removed, so that no earlier release starts it.
    pub(crate) fn note_diverged(&self) {
        write_marker(&storage::diverged_marker(&self.data_dir), DIVERGED);
        self.diverged.store(true, Ordering::Relaxed);
        self.note_removed();
    }

    /// If this node was removed: that, and what its operator can do.
    pub(crate) fn removal(&self) -> Option<&'static str> {
        let advice = match self.own_kind {
            NodeKind::Witness => REMOVED_WITNESS,
            NodeKind::Full if self.has_diverged() => DIVERGED,
            NodeKind::Full if self.is_left_behind() => LEFT_BEHIND,
            NodeKind::Full => REMOVED_FOR_GOOD,
        };
        self.is_removed().then_some(advice)
    }

    /// Notes, for ever, if the cluster went on in a later epoch.
    pub(crate) fn note_epoch(&self, theirs: u64) {
        if theirs > self.epoch {
            self.latest_epoch.fetch_max(theirs, Ordering::Relaxed);
            self.note_removed();
        }
    }

    /// Ends this node's part, and that of all nodes that follow it, because another node has gone
    /// on in its place. They learn it from an epoch that is later than theirs.
    pub(crate) fn yield_to_rival(&self) {
        self.note_epoch(self.epoch.saturating_add(1));
    }

    /// The answer to a caller that does not belong to the cluster: that it was removed, and the
    /// cluster's epoch.
    pub(crate) fn refusal(&self) -> Status {
        let mut status = Status::permission_denied(REMOVED);
        let latest = MetadataValue::from(self.latest_epoch.load(Ordering::Relaxed));
        status.metadata_mut().insert(EPOCH, latest);
        status
    }

    /// Checks whether a refusal of `node` says that this node was removed.
    pub(crate) fn note(&self, node: NodeId, status: &Status) {
        if status.code() != Code::PermissionDenied || status.message() != REMOVED {
            return;
        }
        let theirs = epoch_of(status.metadata()).unwrap_or(0);
        if !self.obeys(node) {
            let problem =
                "a witness says that this node was removed, which counts only from a full node";
            return drop(self.boundary.refusal(node, problem, format!("epoch {theirs}")));
        }
        self.note_epoch(theirs);
        self.note_removed();
    }

    /// Notes, for ever, that this node was removed.
    pub(crate) fn note_removed(&self) {
        if self.removed.swap(true, Ordering::Relaxed) {
            return;
        }
        tracing::error!("{}", self.removal().unwrap_or(REMOVED));
        write_marker(&storage::removed_marker(&self.data_dir), REMOVED);
    }

    /// A handle to what `node` at `address` serves.
    pub(crate) fn peer(&self, node: NodeId, address: &str) -> Option<PeerHandle> {
        self.client(node, address, Lane::Urgent)
    }

    /// The same on the connection for long transfers.
    pub(crate) fn bulk(&self, node: NodeId, address: &str) -> Option<PeerHandle> {
        self.client(node, address, Lane::Bulk)
    }

    /// A handle to the management of `node` at `address`.
    pub(crate) fn manager(&self, node: NodeId, address: &str) -> Option<ManagementHandle> {
        let (channel, stamp) = self.channel_to(node, address, Lane::Urgent)?;
        Some(ManagementClient::with_interceptor(channel, stamp))
    }

    fn client(&self, node: NodeId, address: &str, lane: Lane) -> Option<PeerHandle> {
        let (channel, stamp) = self.channel_to(node, address, lane)?;
        Some(client(channel, stamp))
    }

    fn channel_to(
        &self,
        node: NodeId,
        address: &str,
        lane: Lane,
    ) -> Option<(CheckedChannel, CallInterceptor)> {
        let transport = self.transport.clone()?;
        let mut peers = self.peers.lock().unwrap_or_else(PoisonError::into_inner);
        let known = peers.get_mut(&(node, lane)).filter(|known| known.address == address);
        let used = TypeConfig::now();
        let channel = match known {
            Some(known) => {
                known.used = used;
                known.channel.clone()
            }
            None => {
                // Heartbeats share this connection, so it always runs on Raft's runtime.
                let _entered = self.runtimes.enter_raft();
                let channel = channel(Connector::new(self, transport, node, address));
                let known =
                    KnownPeer { used, address: address.to_owned(), channel: channel.clone() };
                peers.insert((node, lane), known);
                channel
            }
        };
        Some((
            self.checked(node, channel),
            CallInterceptor { epoch: self.epoch, reminder: self.promises.reminder(node) },
        ))
    }

    /// A connection of its own to what `node` serves at `address`, and nowhere else.
    pub(crate) fn visit(&self, node: NodeId, address: &str) -> Option<PeerHandle> {
        let connector = Connector::new(self, self.transport.clone()?, node, address).isolated();
        let stamp = CallInterceptor { epoch: self.epoch, reminder: self.promises.reminder(node) };
        Some(client(self.checked(node, channel(connector)), stamp))
    }

    fn checked(&self, peer: NodeId, channel: Channel) -> CheckedChannel {
        CheckedChannel { channel, own_kind: self.own_kind, peer, kinds: self.kinds.clone() }
    }
}

/// A handle to what is served behind `channel`. It adds `stamp` to each call.
fn client(channel: CheckedChannel, stamp: CallInterceptor) -> PeerHandle {
    PeerClient::with_interceptor(channel, stamp)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX)
}

/// Makes a note that the next start finds, also after a power cut.
fn write_marker(marker: &Path, text: &str) {
    if let Err(error) = storage::mark(marker, text) {
        tracing::error!(%error, "cannot write marker file {}", marker.display());
    }
}

/// A connection that is made when it is needed, and again when it has broken.
fn channel(connector: Connector) -> Channel {
    Endpoint::from_static("http://peer")
        .http2_keep_alive_interval(PING_AFTER)
        .keep_alive_timeout(PING_TIMEOUT)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW)
        .connect_with_connector_lazy(connector)
}

/// Whether a call failed before anything was sent.
pub(crate) fn is_unsent(status: &Status) -> bool {
    let mut error = status.source();
    while let Some(cause) = error {
        if cause.is::<tonic::ConnectError>() {
            return true;
        }
        error = cause.source();
    }
    false
}
