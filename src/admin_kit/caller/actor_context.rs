//! Who asks for an operation. Each change carries it into the log.

use std::net::IpAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use smol_str::SmolStr;
use watchword_base::{clock, random};
use watchword_cluster::Cluster;
use watchword_core::access::actor::Actor;
use watchword_core::command::{Change, ChangeOrigin};
use watchword_core::history::Digest;
use watchword_core::history::event::BY_USER;
use watchword_core::id::{RequestId, UserId};
use watchword_core::login::browser::Browser;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::user::unconfirmed::FileDigest;
use watchword_core::{Command, Refusal};
use watchword_keys::RequestKey;

use super::record_version::Precondition;
use crate::error::WAITING;
use crate::find::find_user;
use crate::repetition::receipt::OpenReceipt;
use crate::{AdminError, Caller, Result};

/// Who asks, from where, and by which request.
#[derive(Clone, Debug)]
pub struct ActorContext {
    pub actor: Actor,
    pub from: SmolStr,
    pub browser: Browser,
    /// A digest of the request and its idempotency key, until [`Caller::call`] has looked it up.
    key: Option<RequestId>,
    /// From then on: what the ids of its changes follow from.
    request: Option<RequestId>,
    /// The key of the request, and the log index at which it began, if it has a receipt.
    receipt: Option<(Arc<RequestKey>, u64)>,
    /// Whether this is one row of a request that has a receipt. The ids of all its rows begin alike,
    /// so that they are neighbours in the state's maps. `apply` then copies a few nodes of each map for
    /// the whole batch, and not several for each row.
    is_in_batch: bool,
    /// Whether its changes come from a file.
    pub origin: ChangeOrigin,
    pub file: Option<FileDigest>,
    /// The id of the job whose rows it carries out.
    pub job: Option<Arc<str>>,
    /// The reason or ticket of its changes.
    pub ticket: Option<Arc<str>>,
    /// The user whom the answer shows.
    subject: Arc<OnceLock<UserId>>,
    /// How many changes this request has made. Each has an id of its own.
    made: Arc<AtomicU64>,
    /// How many ids and secrets were drawn for it.
    drawn: Arc<AtomicU64>,
    /// What the version of the record must be.
    pub(crate) precondition: Precondition,
}

impl Caller {
    /// This node.
    pub fn node(&self) -> NodeId {
        self.cluster.node_id()
    }

    /// Who asks, as people read it.
    pub fn caller_name(&self, state: &State) -> Arc<str> {
        match &self.context.actor {
            Actor::Administrator { user, through } if through.is_empty() => {
                state.own_name(*user).to_string().into()
            }
            Actor::Administrator { user, through } => {
                format!("{} ({through})", state.own_name(*user)).into()
            }
            Actor::Local { name, .. } => name.as_str().into(),
            Actor::User(_) => BY_USER.into(),
            Actor::Session { user, .. } => state.own_name(*user).to_string().into(),
            Actor::Application { client, .. } => {
                state.client(*client).map(|client| client.name.clone()).unwrap_or_default()
            }
            Actor::Node(node) => format!("node {node}").into(),
        }
    }

    /// The id of the user called `name`, for a request that acts with that user's roles.
    ///
    /// # Errors
    /// When there is none, or the user could not sign in.
    pub async fn acting_user(&self, name: &str) -> Result<UserId> {
        let state = self.state().await?;
        let (id, _) = find_user(&state, name)?;
        // The state's time lags while nothing happens.
        state.check_standing(id, clock::now()).map_err(|_| Refusal::NoAdministrator)?;
        Ok(id)
    }
}

impl ActorContext {
    /// A request of `actor`, who is at the address `from`. The same `request` makes the same
    /// changes once, whichever node gets it, and however often.
    pub fn new(actor: Actor, from: &str, request: Option<RequestId>) -> Self {
        Self {
            actor,
            from: from.into(),
            browser: Browser::default(),
            key: request,
            request: None,
            receipt: None,
            is_in_batch: false,
            origin: ChangeOrigin::Manual,
            file: None,
            job: None,
            ticket: None,
            subject: Arc::default(),
            made: Arc::default(),
            drawn: Arc::default(),
            precondition: Precondition::default(),
        }
    }

    /// The address that the request came from. `None`: the node's own host.
    pub fn address(&self) -> Option<IpAddr> {
        self.from.parse().ok()
    }

    /// The same request, from this browser.
    #[must_use]
    pub fn in_browser(self, browser: Browser) -> Self {
        Self { browser, ..self }
    }

    /// The same request, whose changes carry this reason or ticket.
    #[must_use]
    pub fn with_ticket(self, ticket: Option<Arc<str>>) -> Self {
        Self { ticket, ..self }
    }

    /// The same request, for an import that may `overwrite` the restrictions of its users, or may not.
    pub fn importing(&self, overwrite: bool) -> Self {
        let origin = if overwrite { ChangeOrigin::OverwritingImport } else { ChangeOrigin::Import };
        Self { origin, ..self.clone() }
    }

    /// The request that somebody has made with `key`, to do `what`.
    pub fn request(key: RequestId, what: &str) -> RequestId {
        shortened(Digest::default().then(&key.0).then(what.as_bytes()))
    }

    /// The request for one row of this request. Its change and its ids depend only on the row's
    /// place, and not on which other rows are left to add when the request is repeated.
    pub fn for_row(&self, row: usize) -> Self {
        let is_in_batch = self.receipt.is_some() && !self.is_in_batch;
        let request = self.request.map(|request| match is_in_batch {
            // The lower half is left for the parts of the row.
            true => beside(request, (row as u128 + 1) << 64),
            false => part_of(request, row as u64),
        });
        Self {
            request,
            receipt: self.receipt.clone(),
            is_in_batch,
            origin: self.origin,
            file: self.file,
            job: self.job.clone(),
            ticket: self.ticket.clone(),
            ..Self::new(self.actor.clone(), &self.from, None)
        }
    }

    /// The id of a new user or device, made of a `drawn` one. In a batch, its first two bytes are those
    /// of the request.
    pub fn record_id(&self, mut drawn: [u8; 16]) -> [u8; 16] {
        if let Some(RequestId([first, second, ..])) = self.request.filter(|_| self.is_in_batch) {
            (drawn[0], drawn[1]) = (first, second);
        }
        drawn
    }

    /// The id of the change or seed with this number, if the request may be sent again.
    fn part(&self, number: u64) -> Option<RequestId> {
        self.request.map(|request| match self.is_in_batch {
            true => beside(request, number.into()),
            false => part_of(request, number),
        })
    }

    /// The id of its next change.
    pub(crate) fn next_change(&self) -> Result<RequestId> {
        match self.part(self.made.load(Ordering::Relaxed)) {
            Some(request) => Ok(request),
            None => Ok(RequestId(random::bytes()?)),
        }
    }

    /// The same caller for the changes inside a transaction, which are never repeated by themselves.
    pub fn for_draft(&self) -> Self {
        Self { key: None, request: None, receipt: None, ..self.clone() }
    }

    /// The request, if it has an idempotency key that nobody has looked up yet.
    pub fn key(&self) -> Option<RequestId> {
        self.key
    }

    /// The same request, as if it had no idempotency key.
    pub(crate) fn without_key(&self) -> Self {
        Self { key: None, subject: Arc::default(), ..self.restarted() }
    }

    /// The same request, whose changes, ids and secrets follow from its receipt.
    pub(crate) fn with_receipt(&self, open: &OpenReceipt) -> Result<Self> {
        let request = Some(RequestId(open.key.short_digest("changes", &[])?));
        let receipt = Some((open.key.clone(), open.receipt.index));
        Ok(Self { request, receipt, ..self.without_key() })
    }

    /// The same request in a cluster that has no receipts yet. Its ids must be those that nodes of
    /// earlier releases derive.
    pub fn without_receipt(&self, request: RequestId) -> Self {
        Self { request: Some(request), ..self.without_key() }
    }

    /// The same request, before its first change and its first id.
    pub(crate) fn restarted(&self) -> Self {
        Self { made: Arc::default(), drawn: Arc::default(), ..self.clone() }
    }

    /// The key from which the ids and secrets of this request are drawn.
    pub(crate) fn request_key(&self) -> Option<&RequestKey> {
        self.receipt.as_ref().map(|(key, _)| &**key)
    }

    /// Notes that the answer shows `user`, so that an erasure of this person reaches it.
    pub fn note_subject(&self, user: UserId) {
        self.subject.get_or_init(|| user);
    }

    pub fn subject(&self) -> Option<UserId> {
        self.subject.get().copied()
    }

    /// Whether this copy of the request has got past its first change.
    pub(crate) fn has_changed(&self) -> bool {
        self.made.load(Ordering::Relaxed) > 0
    }

    /// Whether `state` has the change of this request with this number, counted from zero.
    pub fn has_made(&self, state: &State, number: u64) -> bool {
        self.part(number).is_some_and(|request| state.has_made(request))
    }

    /// The same request, for a record that meets `precondition`.
    pub fn only_if(self, precondition: Precondition) -> Self {
        Self { precondition, ..self }
    }

    /// Whether `state` has the next change of this request already, because it was sent before.
    pub fn is_repeated(&self, state: &State) -> bool {
        self.has_made(state, self.made.load(Ordering::Relaxed))
    }

    /// From what the next id or secret of this request is drawn, if it may be sent again.
    pub(crate) fn next_seed(&self) -> Option<[u8; 16]> {
        let number = self.drawn.fetch_add(1, Ordering::Relaxed);
        self.part(u64::MAX - number).map(|seed| seed.0)
    }

    /// A node that does something by itself.
    pub fn node(node: NodeId) -> Self {
        Self::new(Actor::Node(node), "", None)
    }

    /// Puts a change into its envelope, if the cluster knows such envelopes.
    pub fn sign(&self, cluster: &Cluster, command: Command) -> Result<Command> {
        let since =
            self.receipt.as_ref().map_or_else(|| *cluster.changes().borrow(), |(_, at)| *at);
        cluster.look(|state| self.sign_for(state, since, command))
    }

    /// The same for `state`, which has the entries up to the index `since`.
    pub(crate) fn sign_for(&self, state: &State, since: u64, command: Command) -> Result<Command> {
        if state.is_outdated() {
            return Err(AdminError::Conflict(WAITING.to_owned()));
        }
        state.check_level(&command)?;
        if !command.is_change() {
            return Ok(command);
        }
        state.check_change(&self.actor, &command)?;
        let request = self.next_change()?;
        let (actor, from) = (self.actor.clone(), self.from.clone());
        let command = Box::new(command);
        let mut change = Change {
            request,
            since,
            actor,
            from,
            command,
            origin: ChangeOrigin::Manual,
            file: None,
            job: self.job.clone().filter(|_| state.rules().keeps_record_context),
            ticket: self.ticket.clone().filter(|_| state.rules().keeps_tickets),
        };
        if state.rules().remembers_restrictions {
            change.origin = self.origin;
            change.file = self.file;
        }
        Ok(change.into())
    }

    /// Notes that a change was made.
    pub fn count(&self) {
        self.made.fetch_add(1, Ordering::Relaxed);
    }
}

/// The id of one of several changes of a request. A change that was refused, and is made again on a
/// newer state, keeps its number.
fn part_of(request: RequestId, number: u64) -> RequestId {
    shortened(Digest::default().then(&request.0).then(&number.to_be_bytes()))
}

/// Another id for each `offset`, which differs from `request` only in these bits.
fn beside(request: RequestId, offset: u128) -> RequestId {
    RequestId((u128::from_be_bytes(request.0) ^ offset).to_be_bytes())
}

fn shortened(digest: Digest) -> RequestId {
    RequestId(std::array::from_fn(|at| digest.0.get(at).copied().unwrap_or_default()))
}
