//! EAP that ends at the nodes (RFC 3579). [`watchword_eap`] speaks the methods; this folder keeps
//! each handshake between its rounds, and has `auth` decide its login.
//!
//! ```text
//!   round ── an identity ───────► a new handshake here ─┐
//!        ├── State of this node ─► table ───────────────┼─► handshake ── login ── authenticate
//!        └── State of another ──► forward ── its table ─┘
//! ```
//!
//! TLS cannot be moved, so a handshake lives in the memory of the node that got its first round. Only
//! the login writes to the log. If the node dies, the device gets a failure and begins again.

mod failure;
mod forward;
mod handshake;
mod login;
mod offer;
mod reply;
mod table;

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError, Weak};
use std::time::Duration;

use metrics::{Gauge, gauge};
use watchword_auth::Logins;
use watchword_base::{clock, random};
use watchword_core::node::NodeId;
use watchword_keys::Keyring;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Packet;

use self::failure::Failure;
use self::forward::Forwarder;
use self::handshake::{Handshake, Next};
use self::offer::Offers;
pub(crate) use self::reply::EapReply;
use self::table::{Key, Stage, Table, Token};
use crate::client::{ClientTable, KnownClient};
use crate::drop_cause::DropCause;
use crate::metrics::EAP_HANDSHAKES;
use crate::state_attribute;
use crate::user_address::reported;

/// Pause between two looks for handshakes whose time is over.
const SWEEP: Duration = Duration::from_secs(5);

/// Copies of a round wait for the lock while the first one is decided.
type SharedHandshake = Arc<tokio::sync::Mutex<Handshake>>;

/// The handshakes of one node.
pub(crate) struct EapFront {
    logins: Logins,
    offers: Offers,
    forwarder: Forwarder,
    table: Mutex<Table<SharedHandshake>>,
    /// A node that never sees EAP has no task for it.
    sweeper: Once,
    open: Gauge,
}

/// An authentic request with EAP.
#[derive(Clone, Copy)]
pub(crate) struct Round<'a> {
    /// As it is now. It may have changed since the round before.
    pub(crate) client: &'a Arc<KnownClient>,
    pub(crate) packet: Packet<'a>,
    pub(crate) source: SocketAddr,
}

impl Round<'_> {
    /// The device's address, if the gateway names it.
    fn device(&self) -> Option<String> {
        self.packet.first(AttributeType::CALLING_STATION_ID).and_then(reported)
    }
}

/// The value of State. The token is random, and counts only for the client that got it. So nobody can
/// name another's handshake, and the holder needs no protection: a wrong one does not know the token.
#[derive(Clone, Copy)]
struct HandshakeState {
    holder: NodeId,
    token: Token,
}

impl HandshakeState {
    fn to_bytes(self) -> Vec<u8> {
        [&self.holder.to_be_bytes()[..], &self.token].concat()
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let (holder, token) = bytes.split_first_chunk()?;
        Some(Self { holder: NodeId::from_be_bytes(*holder), token: token.try_into().ok()? })
    }
}

impl EapFront {
    pub(crate) fn new(logins: Logins, keys: Arc<Keyring>) -> Arc<Self> {
        Arc::new(Self {
            offers: Offers::new(keys),
            forwarder: Forwarder::new(logins.clone()),
            logins,
            table: Mutex::default(),
            sweeper: Once::new(),
            open: gauge!(EAP_HANDSHAKES),
        })
    }

    /// Whether the nodes end the EAP in `packet`. Otherwise it is passed on, if there is any.
    pub(crate) fn ends(client: &KnownClient, packet: &Packet<'_>) -> bool {
        !client.policy.eap.is_empty() && packet.first(AttributeType::EAP_MESSAGE).is_some()
    }

    /// How many rounds only wait for a user whom another node has asked.
    pub(crate) fn waiting(&self) -> usize {
        self.forwarder.waiting()
    }

    /// Answers a round that has come from its client itself.
    pub(crate) async fn answer(
        self: &Arc<Self>,
        round: Round<'_>,
    ) -> Result<Arc<EapReply>, DropCause> {
        // A gateway may keep the State when its device begins again.
        let message = round.packet.first(AttributeType::EAP_MESSAGE).unwrap_or_default();
        let state = state_attribute::read(&round.packet);
        let Some(state) = state.filter(|_| !watchword_eap::is_identity(message)) else {
            return self.begin(round).await;
        };
        match HandshakeState::parse(&state) {
            Some(state) if state.holder != self.logins.decider.node() => {
                self.forwarder.forward(state.holder, round).await
            }
            Some(_) | None => self.resume(round).await,
        }
    }

    /// Answers a round that another node has forwarded.
    pub(crate) async fn answer_forwarded(
        self: &Arc<Self>,
        question: &[u8],
        clients: &ClientTable,
    ) -> Vec<u8> {
        let forwarded = match forward::read_question(question) {
            Ok(forwarded) => forwarded,
            Err(error) => return forward::write_refusal(&error),
        };
        let answer = forward::write_answer(async {
            let client = clients.get(forwarded.client).ok_or(DropCause::Undecided)?;
            self.resume(forwarded.round(&client)?).await
        });
        answer.await
    }

    async fn begin(self: &Arc<Self>, round: Round<'_>) -> Result<Arc<EapReply>, DropCause> {
        // Now the gateway can still choose another node. Later rounds would come back here.
        if !self.logins.for_client(round.client.id).decider.can_decide() {
            return Err(DropCause::NotReady);
        }
        let offer = match self.offers.of(&self.logins, &round.client.policy.eap) {
            Ok(offer) => offer,
            Err(failure) => return Ok(failure.reject(&self.logins, round)),
        };
        let token = random::bytes().map_err(|_| DropCause::Undecided)?;
        let random = random::bytes().map_err(|_| DropCause::Undecided)?;
        let state = HandshakeState { holder: self.logins.decider.node(), token };
        let server = watchword_eap::Server::new(offer, random);
        let handshake = Handshake::new(state, round.client.clone(), round.source, server);
        self.sweeper.call_once(|| {
            tokio::spawn(sweep(Arc::downgrade(self)));
        });
        self.advance(Arc::new(tokio::sync::Mutex::new(handshake)), round).await
    }

    async fn resume(self: &Arc<Self>, round: Round<'_>) -> Result<Arc<EapReply>, DropCause> {
        let state = state_attribute::read(&round.packet).and_then(|it| HandshakeState::parse(&it));
        let held =
            state.and_then(|state| self.table().get(&Key::new(round.client.id, state.token)));
        match held {
            Some(shared) => self.advance(shared, round).await,
            None => Ok(Failure::Unknown.reject(&self.logins, round)),
        }
    }

    /// Gives a round to its handshake. If the caller stops waiting, the login goes on, and a copy of
    /// the round gets its result.
    async fn advance(
        self: &Arc<Self>,
        shared: SharedHandshake,
        round: Round<'_>,
    ) -> Result<Arc<EapReply>, DropCause> {
        let mut handshake = shared.clone().lock_owned().await;
        let request = match handshake.receive(&self.logins, round)? {
            Next::Reply(reply) => {
                self.keep(handshake.key(), shared, handshake.stage());
                return Ok(reply);
            }
            Next::Login(request) => request,
        };
        self.keep(handshake.key(), shared.clone(), Stage::Deciding);
        let front = self.clone();
        let deciding = tokio::spawn(async move {
            let reply = handshake.log_in(&front.logins, *request).await;
            front.keep(handshake.key(), shared, handshake.stage());
            reply
        });
        deciding.await.map_err(|_| DropCause::Undecided)?
    }

    fn keep(&self, key: Key, handshake: SharedHandshake, stage: Stage) {
        let displaced =
            self.change_table(|table| table.put(key, handshake, stage, clock::monotonic()));
        if let Some(displaced) = displaced {
            self.give_up(&displaced, &Failure::Displaced);
        }
    }

    /// Reports a handshake that has left the table before its end.
    fn give_up(&self, handshake: &SharedHandshake, failure: &Failure) {
        // If it is locked, a round has just arrived, and puts it back.
        if let Ok(handshake) = handshake.try_lock() {
            handshake.report(&self.logins, failure);
        }
    }

    fn change_table<T>(&self, change: impl FnOnce(&mut Table<SharedHandshake>) -> T) -> T {
        let mut table = self.table();
        let result = change(&mut table);
        self.open.set(table.open() as f64);
        result
    }

    fn table(&self) -> MutexGuard<'_, Table<SharedHandshake>> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Frees old handshakes with their keys, also when no new ones come.
async fn sweep(front: Weak<EapFront>) {
    loop {
        tokio::time::sleep(SWEEP).await;
        let Some(front) = front.upgrade() else { return };
        for handshake in front.change_table(|table| table.expire(clock::monotonic())) {
            front.give_up(&handshake, &Failure::Abandoned);
        }
    }
}
