//! Decides which sessions at gateways must end (RFC 5176), and holds a mass disconnect for approval.
//!
//! The state only has the queue. The nodes send the requests, and record each outcome.

use core::net::{IpAddr, SocketAddr};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{
    GatewaySession, SessionAttribute, SessionDescription, SessionKey, SessionStatus, SessionValue,
};
use crate::id::{ClientId, UserId};
use crate::limits::DISCONNECT_WINDOW_MS;
use crate::login::attempt::Acceptance;
use crate::state::State;
use crate::time::Timestamp;

/// The Error-Cause "Session Context Not Found" (RFC 5176 section 3.5).
pub const SESSION_NOT_FOUND: u32 = 503;

/// How an application's gateways are asked to end a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DisconnectRule {
    /// What a request contains, as far as the gateway has reported it.
    pub attributes: Arc<[SessionAttribute]>,
    /// Where requests go.
    pub target: DisconnectTarget,
    /// The UDP port there.
    pub port: u16,
    /// How many users may be disconnected within an hour without an approval.
    pub limit: u32,
}

/// The address to which Disconnect-Requests go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DisconnectTarget {
    /// The source address of the sign-in.
    Source,
    /// The address that the gateway gives as its own, as needed behind a load balancer.
    NasAddress,
    /// This one, such as a controller or a proxy.
    Fixed(IpAddr),
}

/// The result of a disconnect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DisconnectOutcome {
    /// The gateway has ended the session.
    Disconnected,
    /// The gateway has no such session.
    NotFound,
    /// The gateway has refused, with this Error-Cause if it has sent one.
    Rejected(Option<u32>),
    /// The gateway has never answered.
    NoAnswer,
    /// The gateway has not reported what a request needs. None was sent, or it has found nothing.
    Unidentified,
    /// An administrator has decided against it.
    Dismissed,
}

/// A user who was disconnected without an approval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RecentDisconnect {
    pub(crate) user: UserId,
    pub(crate) time: Timestamp,
}

impl DisconnectOutcome {
    /// Whether the session is known to be over.
    pub fn has_ended(self) -> bool {
        matches!(self, Self::Disconnected | Self::NotFound)
    }
}

impl DisconnectRule {
    /// Where the request for `session` goes. `None`: the gateway has not given its address.
    pub fn destination(&self, session: &SessionDescription) -> Option<SocketAddr> {
        let address = match self.target {
            DisconnectTarget::Source => session.gateway,
            DisconnectTarget::NasAddress => session.address(SessionAttribute::NasAddress)?,
            DisconnectTarget::Fixed(address) => address,
        };
        let is_host = !address.is_unspecified() && !address.is_multicast();
        is_host.then_some(SocketAddr::new(address, self.port))
    }

    /// The Acct-Interim-Interval of an accept. A gateway that assigns the user's address after the start reports it
    /// only in an update, and until then cannot be asked. RFC 2869 section 5.16 allows 60, and recommends 600.
    pub fn interim_seconds(&self) -> u32 {
        if self.attributes.contains(&SessionAttribute::FramedAddress) { 60 } else { 600 }
    }

    /// Whether `session` has every attribute of this rule. If not, a gateway may fail to find it.
    pub fn is_complete(&self, session: &SessionDescription) -> bool {
        self.attributes.iter().all(|attribute| session.get(*attribute).is_some())
    }

    /// The attributes of the request for `session`. `None`: they would not identify a session, and a gateway
    /// may take such a request to mean all of them.
    pub fn values(&self, session: &SessionDescription) -> Option<Vec<SessionValue>> {
        let wanted = session.values.iter().filter(|it| self.attributes.contains(&it.attribute));
        let mut values: Vec<_> = wanted.cloned().collect();
        values.sort_unstable();
        // Only a rule that asks for nothing better may go by an address, which the next user may have.
        let suffices = if self.attributes.iter().any(|it| it.is_user_specific()) {
            SessionAttribute::is_user_specific
        } else {
            SessionAttribute::identifies_session
        };
        values.iter().any(|it| suffices(it.attribute)).then_some(values)
    }
}

impl State {
    /// The rule of the application `client`, if it uses Disconnect.
    pub fn disconnect_rule(&self, client: ClientId) -> Option<&DisconnectRule> {
        self.client(client)?.policy.disconnect.as_deref()
    }

    /// The sessions at `client` that wait for an approval, with the number of each one's hold.
    pub fn held_sessions(&self, client: ClientId) -> impl Iterator<Item = (u64, &GatewaySession)> {
        let here = self.gateways.sessions.unresolved().filter(move |it| it.client() == client);
        here.filter_map(|session| match session.status {
            SessionStatus::Held(hold) => Some((hold, session)),
            _ => None,
        })
    }

    /// The sessions of `user` that may still be connected, and that no node is disconnecting.
    pub(crate) fn open_gateway_sessions(
        &self,
        user: UserId,
    ) -> impl Iterator<Item = &GatewaySession> {
        self.gateways.sessions.of(user).filter(|it| {
            (it.status == SessionStatus::Connected || it.status.is_unresolved())
                && !it.has_expired(self.time)
        })
    }

    /// Disconnects these sessions. If that exceeds an application's limit, all of its sessions among them wait.
    pub(crate) fn disconnect_within_limit(&mut self, keys: impl IntoIterator<Item = SessionKey>) {
        let mut by_client = BTreeMap::<ClientId, BTreeSet<SessionKey>>::new();
        for session in keys.into_iter().filter_map(|key| self.gateways.sessions.get(key)) {
            by_client.entry(session.client()).or_default().insert(session.key);
        }
        for (client, keys) in by_client {
            let users: BTreeSet<_> = keys.iter().map(|key| key.user).collect();
            let status = if self.count_disconnects(client, &users) {
                SessionStatus::Pending
            } else {
                self.gateways.sessions.holds += 1;
                SessionStatus::Held(self.gateways.sessions.holds)
            };
            for key in keys {
                self.gateways.sessions.set_status(key, status, self.time);
            }
        }
    }

    /// Counts `users` against the limit of `client`. Returns false, and counts none, if they exceed it.
    /// Each user counts once, or one who keeps signing out could use up the limit for everybody.
    fn count_disconnects(&mut self, client: ClientId, users: &BTreeSet<UserId>) -> bool {
        let now = self.time;
        let limit = self.disconnect_rule(client).map_or(0, |rule| rule.limit as usize);
        let recent = &mut self.gateways.sessions.recent;
        let earlier = recent.get(&client).into_iter().flat_map(|all| all.iter().copied());
        let others = earlier
            .filter(|it| now.ms_since(it.time) < DISCONNECT_WINDOW_MS && !users.contains(&it.user));
        let new = users.iter().map(|&user| RecentDisconnect { user, time: now });
        let counted: Arc<[_]> = others.chain(new).collect();
        if counted.len() > limit {
            return false;
        }
        recent.insert(client, counted);
        true
    }

    /// Treats the `affected` sessions whose disconnect was dismissed as connected again, if their users have
    /// regained access. Otherwise the next loss of access would pass them by.
    pub(crate) fn reinstate_dismissed_sessions(
        &mut self,
        affected: impl Fn(&GatewaySession) -> bool,
    ) {
        let regained = self.gateways.sessions.unresolved().filter(|it| {
            it.status == SessionStatus::Finished(DisconnectOutcome::Dismissed)
                && affected(it)
                && self.upholds(Some(it.key.user), &it.evidence, self.time)
        });
        for key in regained.map(|session| session.key).collect::<Vec<_>>() {
            self.set_session_status(key, SessionStatus::Connected);
        }
    }

    /// Gives a session a new status. That of a deleted user is kept only while it must still be disconnected.
    pub(crate) fn set_session_status(&mut self, key: SessionKey, status: SessionStatus) {
        self.gateways.sessions.set_status(key, status, self.time);
        self.drop_sessions_of_deleted(key.user);
    }

    /// Disconnects `user`, who was just deleted, and forgets all other sessions.
    pub(crate) fn disconnect_deleted(&mut self, user: UserId) {
        self.disconnect_user_within_limit(user);
        self.drop_sessions_of_deleted(user);
    }

    /// Judges the sessions of `user` again, who was just blocked or disabled. That is a cause of its own, so it
    /// also covers sessions whose earlier disconnect waits, was dismissed or has failed.
    pub(crate) fn disconnect_if_shut_out(&mut self, user: UserId) {
        let unresolved = self.open_gateway_sessions(user).filter(|it| it.status.is_unresolved());
        let lapsed = unresolved.filter(|it| !self.upholds(Some(user), &it.evidence, self.time));
        self.disconnect_within_limit(lapsed.map(|session| session.key).collect::<Vec<_>>());
        self.judge_grants_later(user);
    }

    /// Judges the sessions of `user` again, who has just lost a method. A sign-in that was remembered does not
    /// name its method, so its session ends in any case.
    pub(crate) fn disconnect_after_method_removal(&mut self, user: UserId) {
        let unnamed = self.open_gateway_sessions(user).filter(|session| {
            matches!(
                session.evidence.by,
                Some(Acceptance::Remembered | Acceptance::Burst | Acceptance::NewPin)
            )
        });
        self.disconnect_within_limit(unnamed.map(|session| session.key).collect::<Vec<_>>());
        self.judge_grants_later(user);
    }

    /// Disconnects all sessions of `user`, subject to the limits.
    pub(crate) fn disconnect_user_within_limit(&mut self, user: UserId) {
        let keys: Vec<_> = self.open_gateway_sessions(user).map(|session| session.key).collect();
        self.disconnect_within_limit(keys);
    }

    /// Disconnects an erased `user` without an approval. The sessions have the name, and nobody can be restored.
    pub(crate) fn release_held_disconnects(&mut self, user: UserId) {
        let sessions = &mut self.gateways.sessions;
        let held = sessions.of(user).filter(|it| matches!(it.status, SessionStatus::Held(_)));
        for key in held.map(|session| session.key).collect::<Vec<_>>() {
            sessions.set_status(key, SessionStatus::Pending, self.time);
        }
    }

    /// If `user` no longer exists, forgets the sessions that no node will disconnect.
    pub(crate) fn drop_sessions_of_deleted(&mut self, user: UserId) {
        if self.user(user).is_some() {
            return;
        }
        let sessions = &mut self.gateways.sessions;
        let over = sessions
            .of(user)
            .filter(|it| !matches!(it.status, SessionStatus::Held(_) | SessionStatus::Pending));
        let over: Vec<_> = over.map(|session| session.key).collect();
        for key in &over {
            sessions.table.remove(key);
        }
        if !over.is_empty() && self.is_erased(user) {
            self.note_erasure();
        }
    }
}
