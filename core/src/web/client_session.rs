//! What one application has got from a session: its tokens, or the cookie for a site behind a proxy.
//!
//! The state has only their digests, which are not keyed, so they outlast a new data key. A check needs
//! no entry of the log. [`crate::access::revocation`] says when they end early.

use std::sync::Arc;

use crate::client::SecondFactor;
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
#[derive(Clone, Default)]
pub struct ClientSessions {
    by_id: OrdMap<AccessId, Arc<ClientSession>>,
    by_user: OrdMap<UserKey, ()>,
    by_end: OrdMap<(Timestamp, AccessId), ()>,
}

impl ClientSession {
    fn user_key(&self) -> UserKey {
        (self.user, self.client, (self.since, self.id))
    }
}

impl ClientSessions {
    /// All of them, by id. Some may have expired.
    pub fn iter(&self) -> impl Iterator<Item = &ClientSession> {
        self.by_id.iter().map(|(_, one)| one.as_ref())
    }

    /// Those of `user`, by client and age. Some may have expired.
    pub fn of(&self, user: UserId) -> impl Iterator<Item = &ClientSession> {
        self.from(user, ClientId([0; 16])).take_while(move |one| one.user == user)
    }

    /// The one with this id. It may have expired or lapsed.
    pub fn get(&self, id: AccessId) -> Option<&Arc<ClientSession>> {
        self.by_id.get(&id)
    }

    fn from(&self, user: UserId, client: ClientId) -> impl Iterator<Item = &ClientSession> {
        let first = (user, client, (Timestamp(0), AccessId([0; 16])));
        let keys = self.by_user.range(first..);
        keys.filter_map(|((_, _, (_, id)), ())| self.by_id.get(id).map(Arc::as_ref))
    }

    /// Adds `new`. If its user has too many at its client then, the oldest goes. So an application that
    /// is caught in a loop signs nobody out of another.
    pub(crate) fn open(&mut self, new: ClientSession) {
        let (user, client) = (new.user, new.client);
        let alike =
            || self.from(user, client).take_while(|it| (it.user, it.client) == (user, client));
        let oldest = alike().next().filter(|_| alike().count() >= USER_CLIENT_SESSIONS_MAX);
        if let Some(oldest) = oldest.map(|one| one.id) {
            self.remove(oldest);
        }
        self.forget_expired(new.since);
        self.insert(new);
    }

    pub(crate) fn replace_tokens(
        &mut self,
        id: AccessId,
        tokens: Tokens,
        repeatable_until: Option<Timestamp>,
    ) {
        if let Some(held) = self.by_id.get_mut(&id).map(Arc::make_mut) {
            (held.tokens, held.repeatable_until) = (tokens, repeatable_until);
        }
    }

    /// Ends those of `user` that `is_meant` picks.
    pub(crate) fn end_of(&mut self, user: UserId, is_meant: impl Fn(&ClientSession) -> bool) {
        let meant: Vec<_> = self.of(user).filter(|one| is_meant(one)).map(|one| one.id).collect();
        meant.into_iter().for_each(|id| self.remove(id));
    }

    /// Ends those at `client` that `is_meant` picks.
    pub(crate) fn end_at(&mut self, client: ClientId, is_meant: impl Fn(&ClientSession) -> bool) {
        let its = self.iter().filter(|one| one.client == client && is_meant(one));
        let its: Vec<_> = its.map(|it| it.id).collect();
        its.into_iter().for_each(|id| self.remove(id));
    }

    /// Removes those that have expired at `now`; if there is still no room, also the one that ends first.
    pub(crate) fn forget_expired(&mut self, now: Timestamp) {
        while let Some(&(until, id)) = self.by_end.get_min().map(|(key, ())| key)
            && (until <= now || self.by_id.len() >= CLIENT_SESSIONS_MAX)
        {
            self.remove(id);
        }
    }

    /// Ends those that a clock has dated while it ran ahead: they would last too long.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let kept = self.iter().filter(|one| shift.moment(one.since) == one.since).map(|one| {
            // Nobody knows when the access token was issued. The application can get a new one.
            let access_until = match one.tokens.refresh {
                Some(_) => one.since,
                None => one.tokens.access_until,
            };
            let tokens = Tokens { access_until, ..one.tokens };
            ClientSession { tokens, repeatable_until: None, ..one.clone() }
        });
        *self = Self::from_records(kept.collect());
    }

    fn insert(&mut self, one: ClientSession) {
        self.remove(one.id);
        self.by_user.insert(one.user_key(), ());
        self.by_end.insert((one.until, one.id), ());
        self.by_id.insert(one.id, Arc::new(one));
    }

    pub(crate) fn remove(&mut self, id: AccessId) {
        if let Some(one) = self.by_id.remove(&id) {
            self.by_user.remove(&one.user_key());
            self.by_end.remove(&(one.until, id));
        }
    }

    pub(crate) fn from_records(records: Vec<ClientSession>) -> Self {
        let mut all = Self::default();
        records.into_iter().for_each(|one| all.insert(one));
        all
    }
}

impl State {
    /// What applications have got from sessions.
    pub fn client_sessions(&self) -> &ClientSessions {
        &self.accesses.at_clients
    }
}
