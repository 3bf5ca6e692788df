//! What one application has got from a session: its tokens, or the cookie for a site behind a proxy.
//!
//! The state has only their digests, which are not keyed, so they outlast a new data key. A check needs
//! no entry of the log. [`crate::access::revocation`] says when they end early.

use std::sync::Arc;

use crate::client::SecondFactor;
use crate::expiring::{Expiring, ExpiringTable, Index};
use crate::id::{AccessId, ClientId, UserId};
use crate::limits::{CLIENT_SESSIONS_MAX, USER_CLIENT_SESSIONS_MAX};
use crate::login::access::evidence::Evidence;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use crate::web::Assurance;

/// SHA-256 of a token.
pub type TokenDigest = [u8; 32];

/// One sign-in of a user to one application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientSession {
    /// Its id.
    pub id: AccessId,
    /// The person.
    pub user: UserId,
    /// The application.
    pub client: ClientId,
    /// What the person has shown, and in which session.
    pub assurance: Assurance,
    /// The second factor that the application has demanded of the person's groups then.
    pub demanded: SecondFactor,
    /// What the tokens open: OAuth's scopes, or the origin of a site.
    pub scope: Arc<str>,
    /// Whether it goes on after that session has ended.
    pub is_offline: bool,
    /// The tokens that count now.
    pub tokens: Tokens,
    /// When it began.
    pub since: Timestamp,
    /// When it ends. New tokens do not extend this.
    pub until: Timestamp,
    /// Until when the refresh that has given its tokens may be repeated.
    pub repeatable_until: Option<Timestamp>,
    /// The sign-in that it rests on, from feature level 5 on.
    pub evidence: Option<Arc<Evidence>>,
}

/// The tokens of a client session. A refresh replaces both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tokens {
    /// The access token, or the cookie.
    pub access: TokenDigest,
    /// When that ends, unless the client session does before.
    pub access_until: Timestamp,
    /// The refresh token.
    pub refresh: Option<TokenDigest>,
}

type UserKey = (UserId, ClientId, (Timestamp, AccessId));

/// All client sessions.
pub type ClientSessions = ExpiringTable<Arc<ClientSession>, SessionsByUser>;

/// The client sessions by user, client and age.
#[derive(Clone, Default)]
pub struct SessionsByUser(OrdMap<UserKey, ()>);

impl Expiring for Arc<ClientSession> {
    type Key = AccessId;
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.until, self.id)
    }
}

impl Index<Arc<ClientSession>> for SessionsByUser {
    fn insert(&mut self, session: &Arc<ClientSession>) {
        self.0.insert(session.user_key(), ());
    }

    fn remove(&mut self, session: &Arc<ClientSession>) {
        self.0.remove(&session.user_key());
    }
}

impl ClientSession {
    fn user_key(&self) -> UserKey {
        (self.user, self.client, (self.since, self.id))
    }
}

impl ClientSessions {
    /// Those of `user`, by client and age. Some may have expired.
    pub fn of(&self, user: UserId) -> impl Iterator<Item = &ClientSession> {
        self.from(user, ClientId([0; 16])).take_while(move |one| one.user == user)
    }

    /// The one with this id. It may have expired or lapsed.
    pub fn get(&self, id: AccessId) -> Option<&Arc<ClientSession>> {
        self.record(&id)
    }

    fn from(&self, user: UserId, client: ClientId) -> impl Iterator<Item = &ClientSession> {
        let first = (user, client, (Timestamp(0), AccessId([0; 16])));
        let keys = self.index().0.range(first..);
        keys.filter_map(|((_, _, (_, id)), ())| self.record(id).map(Arc::as_ref))
    }

    /// Adds `new`. If its user has too many at its client then, the oldest goes. So an application that
    /// is caught in a loop signs nobody out of another.
    pub(crate) fn open(&mut self, new: ClientSession) {
        let (user, client) = (new.user, new.client);
        let alike =
            || self.from(user, client).take_while(|it| (it.user, it.client) == (user, client));
        let oldest = alike().next().filter(|_| alike().count() >= USER_CLIENT_SESSIONS_MAX);
        if let Some(oldest) = oldest.map(|one| one.id) {
            self.remove(&oldest);
        }
        self.forget_expired(new.since);
        self.insert(Arc::new(new));
    }

    pub(crate) fn replace_tokens(
        &mut self,
        id: AccessId,
        tokens: Tokens,
        repeatable_until: Option<Timestamp>,
    ) {
        if let Some(held) = self.record_mut(&id).map(Arc::make_mut) {
            (held.tokens, held.repeatable_until) = (tokens, repeatable_until);
        }
    }

    /// Ends those of `user` that `is_meant` picks.
    pub(crate) fn end_of(&mut self, user: UserId, is_meant: impl Fn(&ClientSession) -> bool) {
        self.remove_all(self.of(user).filter(|one| is_meant(one)).map(|one| one.id).collect());
    }

    /// Ends those at `client` that `is_meant` picks.
    pub(crate) fn end_at(&mut self, client: ClientId, is_meant: impl Fn(&ClientSession) -> bool) {
        self.retain(|one| one.client != client || !is_meant(one));
    }

    /// Removes those that have expired at `now`; if there is still no room, also the one that ends first.
    pub(crate) fn forget_expired(&mut self, now: Timestamp) {
        self.expire(now, CLIENT_SESSIONS_MAX - 1);
    }

    /// Ends those that a clock has dated while it ran ahead: they would last too long.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        self.retain(|one| !shift.is_ahead(one.since));
        self.rewrite(|one| {
            // Nobody knows when the access token was issued. The application can get a new one.
            let access_until = match one.tokens.refresh {
                Some(_) => one.since,
                None => one.tokens.access_until,
            };
            let tokens = Tokens { access_until, ..one.tokens };
            Arc::new(ClientSession { tokens, repeatable_until: None, ..ClientSession::clone(one) })
        });
    }
}

impl State {
    /// What applications have got from sessions.
    pub fn client_sessions(&self) -> &ClientSessions {
        &self.accesses.at_clients
    }
}
