//! Checks stored grants against their [evidence](crate::login::access::evidence), and ends those that have lapsed.
//!
//! Each use of a grant is checked, so a lapse takes effect at once. Ending the grant makes that final, and
//! sends its logout. An entry ends the grants that it affects; the leader sweeps up those that time has ended.

use std::collections::BTreeSet;
use std::mem::take;
use std::sync::Arc;

use super::{Access, Holder};
use crate::client::Client;
use crate::gateway::{GatewaySession, SessionKey, SessionStatus};
use crate::id::{AccessId, ClientId, UserId};
use crate::login::access::evidence::Evidence;
use crate::login::attempt::Acceptance;
use crate::state::State;
use crate::time::Timestamp;
use crate::web::{ClientSession, Entered};

/// A grant that no longer works, and has not been ended yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LapsedGrant {
    /// Its user.
    pub user: UserId,
    /// Its record.
    pub record: GrantRecord,
}

/// Names the record of a grant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GrantRecord {
    /// A session in the console, in the portal or for single sign-on.
    Session(AccessId),
    /// The tokens or the cookie of a web application.
    Tokens(AccessId),
    /// An application's own session, which a back-channel logout ends.
    ApplicationSession {
        /// The application.
        client: ClientId,
        /// The single sign-on session that opened it.
        sid: AccessId,
    },
    /// A session at a gateway, which a Disconnect-Request ends.
    GatewaySession(SessionKey),
}

/// A grant in the state.
#[derive(Clone, Copy)]
enum StoredGrant<'a> {
    Session { id: AccessId, user: UserId, access: &'a Access },
    Tokens(&'a ClientSession),
    ApplicationSession(Entered),
    GatewaySession(&'a GatewaySession),
}

impl State {
    /// The key or session with this id, if it works at `now`.
    pub fn valid_access(&self, id: AccessId, now: Timestamp) -> Option<&Arc<Access>> {
        let now = now.max(self.time);
        self.open_access(id, now).filter(|access| self.upholds_access(access, now))
    }

    /// Whether the reason for `access` holds at `now`. This ignores its expiry and its idle timeout.
    pub fn upholds_access(&self, access: &Access, now: Timestamp) -> bool {
        let Holder::Person { user, attempt, .. } = access.holder else { return true };
        if let Some(evidence) = &access.evidence {
            return self.upholds(Some(user), evidence, now);
        }
        // A single sign-on session opens nothing by itself, so no policy applies to it. An older console
        // or portal session has no evidence, but its attempt may still name the method.
        let recalled = if access.web.is_none() { self.evidence_of(attempt) } else { None };
        match recalled.filter(|evidence| evidence.by.and_then(Acceptance::device).is_some()) {
            Some(evidence) => self.upholds(Some(user), &evidence, now),
            None => self.check_standing(user, now).is_ok(),
        }
    }

    /// The tokens or the cookie with this id, if they work at `now`.
    pub fn valid_client_session(
        &self,
        id: AccessId,
        now: Timestamp,
    ) -> Option<&Arc<ClientSession>> {
        let session = self.accesses.at_clients.get(id)?;
        let grant = StoredGrant::Tokens(session);
        (grant.is_open(now.max(self.time)) && self.upholds_grant(grant, now)).then_some(session)
    }

    /// All grants that have lapsed at `now`. This reads all grants, so call it on a copy of the state.
    pub fn lapsed_grants(&self, now: Timestamp) -> impl Iterator<Item = LapsedGrant> {
        self.all_grants().filter(move |it| self.has_lapsed(*it, now)).map(StoredGrant::lapsed)
    }

    /// Whether `user` has a grant that works at `now`, and that was accepted `by` this.
    pub(crate) fn has_grant_by(&self, user: UserId, by: Acceptance, now: Timestamp) -> bool {
        self.grants_of(user).any(|grant| {
            self.evidence_in(grant).is_some_and(|evidence| evidence.by == Some(by))
                && grant.is_open(now)
                && self.upholds_grant(grant, now)
        })
    }

    /// Ends the grants of `users` that have lapsed.
    pub(crate) fn end_lapsed_grants_of(&mut self, users: &[UserId]) {
        let grants = users.iter().flat_map(|&user| self.grants_of(user));
        let lapsed = grants.filter(|it| self.has_lapsed(*it, self.time));
        self.end_grants(lapsed.map(StoredGrant::lapsed).collect());
        self.reinstate_dismissed_sessions(|session| users.contains(&session.key.user));
    }

    /// Has the grants of `user` judged at the end of the current entry. Within it, a user may leave one
    /// allowed group before joining another.
    pub(crate) fn judge_grants_later(&mut self, user: UserId) {
        if self.rules().keeps_evidence {
            self.accesses.deferred.push(user);
        }
    }

    /// Ends the lapsed grants of the users whom the current entry has named for that.
    pub(crate) fn judge_deferred_grants(&mut self) {
        let users = take(&mut self.accesses.deferred);
        if !users.is_empty() {
            self.end_lapsed_grants_of(&users);
        }
    }

    /// Ends the grants that the change in the entry `index` has made lapse, and those that had lapsed `before`
    /// it: the change must not revive them. `subjects` are the users whom it is about.
    pub(crate) fn end_grants_around_change(
        &mut self,
        index: u64,
        before: &Self,
        subjects: impl IntoIterator<Item = UserId>,
    ) {
        let now = self.time;
        let mut users: Vec<_> = subjects.into_iter().collect();
        if before.settings.inactive_days() != self.settings.inactive_days() {
            let inactive =
                before.users.iter().filter(|&(&id, user)| before.is_inactive((id, user), now));
            users.extend(inactive.map(|(&id, _)| id));
        }
        let clients = self.changed_clients(index, before);
        let at_clients = (!clients.is_empty()).then(|| before.all_grants()).into_iter().flatten();
        let at_clients =
            at_clients.filter(|grant| grant.client().is_some_and(|it| clients.contains(&it)));
        let affected = users.iter().flat_map(|&user| before.grants_of(user)).chain(at_clients);
        let lapsed = affected.filter(|&it| before.has_lapsed(it, now) || self.has_lapsed(it, now));
        self.end_grants(lapsed.map(StoredGrant::lapsed).collect());
        self.reinstate_dismissed_sessions(|session| {
            clients.contains(&session.client()) || users.contains(&session.key.user)
        });
    }

    /// The applications that may judge a grant differently than in the state `before`.
    fn changed_clients(&self, index: u64, before: &Self) -> BTreeSet<ClientId> {
        let changes_all = self.attestation_roots != before.attestation_roots
            || !self.campaigns().eq(before.campaigns())
            || self.settings.passkey_wait_hours() != before.settings.passkey_wait_hours();
        if self.clients_revision != index && !changes_all {
            return BTreeSet::new();
        }
        let differs = |old: &Client, new: &Client| {
            changes_all || old.policy != new.policy || old.allowed_groups() != new.allowed_groups()
        };
        let changed = self
            .clients()
            .filter(|(id, new)| before.client(*id).is_some_and(|old| differs(old, new)));
        changed.map(|(id, _)| id).collect()
    }

    fn end_grants(&mut self, lapsed: Vec<LapsedGrant>) {
        let now = self.time;
        let mut at_gateways = Vec::new();
        for LapsedGrant { user, record } in lapsed {
            match record {
                GrantRecord::Session(id) => _ = self.accesses.end(id, now),
                GrantRecord::Tokens(id) => _ = self.accesses.at_clients.remove(&id),
                GrantRecord::ApplicationSession { client, sid } => {
                    self.accesses.logouts.end_of(user, |at, it| (at, it) == (client, sid), now);
                }
                GrantRecord::GatewaySession(key) => at_gateways.push(key),
            }
        }
        // An earlier step of this entry may have queued or held one already.
        let sessions = &self.gateways.sessions;
        at_gateways.retain(|&key| {
            sessions.get(key).is_some_and(|it| it.status == SessionStatus::Connected)
        });
        self.disconnect_within_limit(at_gateways);
    }

    fn has_lapsed(&self, grant: StoredGrant<'_>, now: Timestamp) -> bool {
        grant.is_open(now) && !self.upholds_grant(grant, now)
    }

    fn upholds_grant(&self, grant: StoredGrant<'_>, now: Timestamp) -> bool {
        match (grant, self.evidence_in(grant)) {
            (StoredGrant::Session { access, .. }, _) => self.upholds_access(access, now),
            (StoredGrant::GatewaySession(GatewaySession { evidence, .. }), _)
            | (_, Some(evidence)) => self.upholds(Some(grant.user()), evidence, now),
            (StoredGrant::Tokens(session), None) => {
                self.upholds_older_tokens(session, self.last_refresh(session), now)
            }
            (StoredGrant::ApplicationSession(Entered { user, client, .. }), None) => {
                self.upholds_older_application_session(user, client, Timestamp(0), now)
            }
        }
    }

    /// Judges tokens from before feature level 5, which were `last_used` at that time.
    pub(crate) fn upholds_older_tokens(
        &self,
        session: &ClientSession,
        last_used: Timestamp,
        now: Timestamp,
    ) -> bool {
        let evidence = Evidence::missing(session.client, session.demanded.clone(), last_used);
        self.upholds(Some(session.user), &evidence, now)
    }

    /// The same for an application's own session. Nothing is known of its method, so any counts.
    pub(crate) fn upholds_older_application_session(
        &self,
        user: UserId,
        client: ClientId,
        last_used: Timestamp,
        now: Timestamp,
    ) -> bool {
        self.client(client).zip(self.user(user)).is_some_and(|(application, record)| {
            let allowed = application.policy.second_factor_for(record).clone();
            self.upholds(Some(user), &Evidence::missing(client, allowed, last_used), now)
        })
    }

    /// When the access token of `session` was issued. Below feature level 5, nothing else shows its use.
    pub(crate) fn last_refresh(&self, session: &ClientSession) -> Timestamp {
        // A clock correction has erased that time, and the next refresh must still work.
        if session.tokens.access_until == session.since && !self.rules().keeps_evidence {
            return self.time;
        }
        let oidc = self.client(session.client).and_then(Client::oidc);
        let issued = oidc.filter(|_| session.tokens.refresh.is_some()).map(|oidc| {
            Timestamp(session.tokens.access_until.0.saturating_sub(oidc.access_token_ms()))
        });
        issued.map_or(session.since, |issued| issued.max(session.since).min(self.time))
    }

    fn evidence_in<'a>(&'a self, grant: StoredGrant<'a>) -> Option<&'a Evidence> {
        match grant {
            StoredGrant::Session { access, .. } => access.evidence.as_deref(),
            StoredGrant::Tokens(session) => session.evidence.as_deref(),
            StoredGrant::ApplicationSession(entered) => self.accesses.logouts.evidence_of(entered),
            StoredGrant::GatewaySession(session) => Some(&session.evidence),
        }
    }

    fn grants_of(&self, user: UserId) -> impl Iterator<Item = StoredGrant<'_>> {
        let accesses = &self.accesses;
        let sessions = accesses.sessions_of(user).filter_map(move |id| {
            Some(StoredGrant::Session { id, user, access: accesses.get(id)? })
        });
        sessions
            .chain(accesses.at_clients.of(user).map(StoredGrant::Tokens))
            .chain(accesses.logouts.entered_by(user).map(StoredGrant::ApplicationSession))
            .chain(self.gateways.sessions.of(user).map(StoredGrant::GatewaySession))
    }

    fn all_grants(&self) -> impl Iterator<Item = StoredGrant<'_>> {
        let accesses = &self.accesses;
        let sessions = accesses.iter().filter_map(|(id, access)| {
            Some(StoredGrant::Session { id, user: access.person()?, access })
        });
        sessions
            .chain(accesses.at_clients.iter().map(|tokens| StoredGrant::Tokens(tokens)))
            .chain(accesses.logouts.all_entered().map(StoredGrant::ApplicationSession))
            .chain(self.gateways.sessions.iter().map(StoredGrant::GatewaySession))
    }
}

impl StoredGrant<'_> {
    fn user(self) -> UserId {
        match self {
            Self::Session { user, .. } | Self::ApplicationSession(Entered { user, .. }) => user,
            Self::Tokens(session) => session.user,
            Self::GatewaySession(session) => session.key.user,
        }
    }

    /// The application whose policy judges it, if one does.
    fn client(self) -> Option<ClientId> {
        match self {
            Self::Session { access, .. } => match (&access.evidence, &access.holder) {
                (Some(evidence), _) => Some(evidence.client),
                (None, &Holder::Person { client, .. }) if access.web.is_none() => Some(client),
                (None, _) => None,
            },
            Self::Tokens(session) => Some(session.client),
            Self::ApplicationSession(entered) => Some(entered.client),
            Self::GatewaySession(session) => Some(session.client()),
        }
    }

    /// Whether it has not expired at `now`. Only the application knows that of its own session.
    fn is_open(self, now: Timestamp) -> bool {
        match self {
            Self::Session { access, .. } => access.is_open(now),
            Self::Tokens(session) => session.until > now,
            Self::ApplicationSession(_) => true,
            Self::GatewaySession(session) => {
                session.status == SessionStatus::Connected && !session.has_expired(now)
            }
        }
    }

    fn lapsed(self) -> LapsedGrant {
        let record = match self {
            Self::Session { id, .. } => GrantRecord::Session(id),
            Self::Tokens(session) => GrantRecord::Tokens(session.id),
            Self::GatewaySession(session) => GrantRecord::GatewaySession(session.key),
            Self::ApplicationSession(Entered { client, sid, .. }) => {
                GrantRecord::ApplicationSession { client, sid }
            }
        };
        LapsedGrant { user: self.user(), record }
    }
}
