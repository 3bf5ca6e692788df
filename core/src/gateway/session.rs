//! Who is connected to the gateways of applications that use Disconnect.
//!
//! The entry that accepts a sign-in also opens its session. Accounting adds to the description, and closes
//! the session. Without accounting, a session counts as connected until it expires here.

use std::sync::Arc;

use super::label::Labels;
use super::{DisconnectOutcome, RecentDisconnect, SessionAttribute, SessionDescription};
use crate::expiring::{Expiring, ExpiringTable, Index};
use crate::format::Rules;
use crate::id::{ClientId, UserId};
use crate::limits::{GATEWAY_SESSION_MS, GATEWAY_SESSIONS_MAX, USER_GATEWAY_SESSIONS_MAX};
use crate::login::access::evidence::Evidence;
use crate::node::NodeId;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// Expired sessions that one new session removes. More than one, so that the table shrinks.
const EXPIRED_PER_SESSION: usize = 4;

/// Identifies a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SessionKey {
    /// Its user.
    pub user: UserId,
    /// A later session has a higher number.
    pub number: u64,
}

/// A session at a gateway, such as a VPN tunnel or an 802.1X port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewaySession {
    /// Identifies it.
    pub key: SessionKey,
    /// The sign-in that has opened it.
    pub evidence: Evidence,
    /// The node that has answered that sign-in. The gateway certainly knows this one.
    pub node: Option<NodeId>,
    /// How the gateway identifies it.
    pub description: Arc<SessionDescription>,
    /// Whether accounting has reported it.
    pub is_confirmed: bool,
    /// Whether its gateway has reported a restart since. An access point does so for each of its networks, so
    /// the session may still be up.
    pub predates_restart: bool,
    /// Its status.
    pub status: SessionStatus,
    /// Since when it has this status. Accounting renews that of a connected session once a day.
    pub updated: Timestamp,
}

/// The status of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SessionStatus {
    /// Nothing says that it has ended.
    Connected,
    /// Accounting has reported its end. The record stays, because a gateway may resume it without a sign-in.
    Stopped,
    /// Its disconnect waits for an approval that covers the hold with this number.
    Held(u64),
    /// The nodes are sending Disconnect-Requests.
    Pending,
    /// No node sends any more.
    Finished(DisconnectOutcome),
}

/// The sessions of all users.
#[derive(Clone, Default)]
pub struct GatewaySessions {
    pub(crate) table: ExpiringTable<Arc<GatewaySession>, SessionIndex>,
    /// The number of the latest session.
    pub(crate) opened: u64,
    /// The number of the latest hold.
    pub(crate) holds: u64,
    /// For each application, the users who count against its approval threshold.
    pub(crate) recent: OrdMap<ClientId, Arc<[RecentDisconnect]>>,
}

#[derive(Clone, Default)]
pub(crate) struct SessionIndex {
    /// The sessions that are known to be over, by age.
    ended: OrdMap<(Timestamp, SessionKey), ()>,
    pub(super) labels: Labels,
    pending: OrdMap<SessionKey, ()>,
    /// Those that are held, or whose disconnect has failed.
    unresolved: OrdMap<SessionKey, ()>,
}

impl Expiring for Arc<GatewaySession> {
    type Key = SessionKey;
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.updated, self.key)
    }
}

impl Index<Arc<GatewaySession>> for SessionIndex {
    fn insert(&mut self, session: &Arc<GatewaySession>) {
        self.labels.insert(session);
        if session.status.has_ended() {
            self.ended.insert((session.updated, session.key), ());
        }
        if session.status == SessionStatus::Pending {
            self.pending.insert(session.key, ());
        } else if session.status.is_unresolved() {
            self.unresolved.insert(session.key, ());
        }
    }

    fn remove(&mut self, session: &Arc<GatewaySession>) {
        self.labels.remove(session);
        self.ended.remove(&(session.updated, session.key));
        self.pending.remove(&session.key);
        self.unresolved.remove(&session.key);
    }
}

impl GatewaySession {
    /// Its application.
    pub fn client(&self) -> ClientId {
        self.evidence.client
    }

    /// Whether it is too old to be shown or disconnected.
    pub fn has_expired(&self, now: Timestamp) -> bool {
        now.ms_since(self.updated) >= GATEWAY_SESSION_MS
    }

    /// Whether accounting has reported it, and has cast no doubt on that since.
    pub fn is_accounted(&self) -> bool {
        self.is_confirmed && !self.predates_restart
    }

    /// Whether `report` has its Acct-Session-Id. IDs repeat among the gateways behind one address, and among the
    /// networks of an access point. An IP address may change during a session, but a MAC address does not.
    pub(super) fn has_id_of(&self, report: &SessionDescription) -> bool {
        let own = &self.description;
        let devices = own.mac_address().zip(report.mac_address());
        own.get(SessionAttribute::SessionId).is_some()
            && own.agrees(report, SessionAttribute::SessionId)
            && own.gateway == report.gateway
            && (own.is_at_same_gateway(report) || !self.is_confirmed)
            && devices.is_none_or(|(own, reported)| own == reported)
    }

    /// Whether `report` comes from its gateway, and its sign-in has named no other device.
    pub(super) fn may_be_device_of(&self, report: &SessionDescription) -> bool {
        let own = &self.description;
        own.gateway == report.gateway
            && (own.get(SessionAttribute::CallingStation).is_none() || own.is_same_device(report))
    }

    /// Whether a sign-in with this description continues or replaces it.
    fn is_replaced_by(&self, client: ClientId, new: &SessionDescription) -> bool {
        let old = &self.description;
        let is_same_device = old.agrees(new, SessionAttribute::CallingStation);
        let is_same_session = old.agrees(new, SessionAttribute::SessionId) && is_same_device;
        self.client() == client
            && old.gateway == new.gateway
            && old.agrees(new, SessionAttribute::NasAddress)
            && match self.status {
                // The names count, too: a gateway may find sessions by nothing else.
                SessionStatus::Connected => {
                    is_same_session
                        && old.agrees(new, SessionAttribute::UserName)
                        && old.agrees(new, SessionAttribute::EapIdentity)
                }
                SessionStatus::Stopped => is_same_device,
                SessionStatus::Held(_) | SessionStatus::Pending | SessionStatus::Finished(_) => {
                    false
                }
            }
    }
}

impl GatewaySessions {
    /// The sessions of `user`, the oldest first.
    pub fn of(&self, user: UserId) -> impl Iterator<Item = &GatewaySession> {
        let all = self.table.iter_from(SessionKey { user, number: 0 });
        all.map(Arc::as_ref).take_while(move |session| session.key.user == user)
    }

    /// The sessions for which the nodes send Disconnect-Requests.
    pub fn pending(&self) -> impl Iterator<Item = &GatewaySession> {
        self.table.index().pending.iter().filter_map(|(&key, ())| self.get(key))
    }

    /// The sessions that are held, or whose disconnect has failed.
    pub fn unresolved(&self) -> impl Iterator<Item = &GatewaySession> {
        self.table.index().unresolved.iter().filter_map(|(&key, ())| self.get(key))
    }

    /// The number of the latest hold. An approval names it, so that it covers no later one.
    pub fn latest_hold(&self) -> u64 {
        self.holds
    }

    /// The session with this key.
    pub fn get(&self, key: SessionKey) -> Option<&GatewaySession> {
        self.table.record(&key).map(Arc::as_ref)
    }

    /// Opens a session under the next number, in place of one that it continues.
    pub(crate) fn open(&mut self, mut session: GatewaySession, now: Timestamp, rules: Rules) {
        let replaced = self
            .of(session.key.user)
            .find(|it| it.is_replaced_by(session.client(), &session.description));
        if let Some(old) = replaced {
            // After a reauthentication, a gateway sends no new Start.
            if old.status == SessionStatus::Connected && old.is_confirmed {
                session.description = Arc::new(old.description.updated_by(&session.description));
                session.is_confirmed = true;
                session.predates_restart = old.predates_restart;
            }
            let key = old.key;
            self.table.remove(&key);
        }
        self.add(session, now, rules);
    }

    pub(super) fn add(&mut self, mut session: GatewaySession, now: Timestamp, rules: Rules) {
        let user = session.key.user;
        if self.of(user).count() >= USER_GATEWAY_SESSIONS_MAX
            && let Some(key) = self.least_needed(user)
        {
            self.table.remove(&key);
        }
        self.make_room(GATEWAY_SESSIONS_MAX, now, rules);
        self.opened += 1;
        session.key.number = self.opened;
        self.put(session);
    }

    /// Removes some expired sessions, and more if the table has reached `capacity`.
    fn make_room(&mut self, capacity: usize, now: Timestamp, rules: Rules) {
        for _ in 0..EXPIRED_PER_SESSION {
            let Some(&(updated, oldest)) = self.table.earliest() else { break };
            let has_expired = now.ms_since(updated) >= GATEWAY_SESSION_MS;
            if !has_expired && self.table.count() < capacity {
                break;
            }
            let key = match self.table.index().ended.get_min() {
                Some(&((_, ended), ())) if !has_expired && rules.keeps_live_sessions => ended,
                _ => oldest,
            };
            self.table.remove(&key);
        }
    }

    /// The session that a user with too many loses. Many sign-ins at one gateway displace no session at
    /// another, and none that accounting has confirmed or that is being disconnected.
    fn least_needed(&self, user: UserId) -> Option<SessionKey> {
        let has_successor = |old: &GatewaySession| {
            self.of(user)
                .any(|new| new.key > old.key && new.description.gateway == old.description.gateway)
        };
        let need = |session: &&GatewaySession| match session.status {
            SessionStatus::Stopped => 0,
            SessionStatus::Finished(outcome) if outcome.has_ended() => 0,
            SessionStatus::Connected | SessionStatus::Finished(_) if has_successor(session) => {
                1 + u8::from(session.is_accounted())
            }
            SessionStatus::Connected | SessionStatus::Finished(_) => 3,
            SessionStatus::Held(_) | SessionStatus::Pending => 4,
        };
        self.of(user)
            .min_by_key(|session| (need(session), session.updated))
            .map(|session| session.key)
    }

    pub(super) fn set_status(&mut self, key: SessionKey, status: SessionStatus, now: Timestamp) {
        if let Some(session) = self.get(key) {
            self.put(GatewaySession { status, updated: now, ..session.clone() });
        }
    }

    pub(super) fn put(&mut self, session: GatewaySession) {
        self.table.insert(Arc::new(session));
    }

    pub(super) fn forget_client(&mut self, client: ClientId) {
        self.table.retain(|session| session.client() != client);
        self.recent.remove(&client);
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &GatewaySession> {
        self.table.iter().map(Arc::as_ref)
    }

    pub(super) fn correct_time(&mut self, shift: Shift) {
        let ahead = self.iter().filter(|it| shift.moment(it.updated) != it.updated);
        for mut session in ahead.cloned().collect::<Vec<_>>() {
            session.updated = shift.moment(session.updated);
            session.evidence.time = shift.moment(session.evidence.time);
            self.put(session);
        }
        let moved = |&it: &RecentDisconnect| RecentDisconnect { time: shift.moment(it.time), ..it };
        let recent = self.recent.iter();
        self.recent =
            recent.map(|(&client, all)| (client, Arc::from_iter(all.iter().map(moved)))).collect();
    }
}

impl SessionStatus {
    /// Whether the session is known to be over.
    pub(super) fn has_ended(self) -> bool {
        self == Self::Stopped || matches!(self, Self::Finished(outcome) if outcome.has_ended())
    }

    /// Whether the user may still be connected although the session should end, and no node is working on it.
    pub fn is_unresolved(self) -> bool {
        match self {
            Self::Held(_) => true,
            Self::Finished(outcome) => !outcome.has_ended(),
            Self::Connected | Self::Stopped | Self::Pending => false,
        }
    }
}

impl State {
    /// The session that the accepted attempt `number` opens, if its application uses Disconnect.
    pub(crate) fn session_of_attempt(
        &self,
        number: u64,
        description: &Arc<SessionDescription>,
    ) -> Option<GatewaySession> {
        let attempt = self.attempts.get(number)?;
        let evidence = self.evidence_of(number)?;
        self.disconnect_rule(evidence.client)?;
        Some(GatewaySession {
            key: SessionKey { user: attempt.user?, number: 0 },
            evidence,
            node: attempt.node,
            description: description.clone(),
            is_confirmed: false,
            predates_restart: false,
            status: SessionStatus::Connected,
            updated: attempt.time,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::SecondFactor;
    use crate::format::Format;

    #[test]
    fn full_table_forgets_ended_sessions_before_older_live_ones() {
        let statuses = [
            SessionStatus::Connected,
            SessionStatus::Pending,
            SessionStatus::Stopped,
            SessionStatus::Finished(DisconnectOutcome::Disconnected),
        ];
        let mut sessions = GatewaySessions::default();
        for (number, status) in (1..).zip(statuses) {
            let description = SessionDescription { gateway: [10, 0, 0, 1].into(), values: vec![] };
            sessions.put(GatewaySession {
                key: SessionKey { user: UserId([1; 16]), number },
                evidence: Evidence::missing(ClientId([1; 16]), SecondFactor::Any, Timestamp(0)),
                node: None,
                description: Arc::new(description),
                is_confirmed: true,
                predates_restart: false,
                status,
                updated: Timestamp(number),
            });
        }
        let mut left = |capacity| {
            sessions.make_room(capacity, Timestamp(9), Rules::at(Format::NEWEST.level()));
            sessions.iter().map(|session| session.key.number).collect::<Vec<_>>()
        };
        assert_eq!([left(4), left(3), left(2)], [vec![1, 2, 4], vec![1, 2], vec![2]]);
    }
}
