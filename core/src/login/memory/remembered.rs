//! Recent logins in which users showed both factors, for clients that do not ask for the second one
//! again at once.
//!
//! A login that is remembered here replaces a second factor. So only the entry that accepts a
//! second factor adds it.

use smol_str::SmolStr;

use crate::expiring::{Expiring, ExpiringTable};
use crate::id::{ClientId, DeviceId, UserId};
use crate::limits::RECENT_LOGINS_MAX;
use crate::time::Timestamp;

/// Shows for which later logins this one counts; see [`crate::client::Scope`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LoginKey {
    /// The user.
    pub user: UserId,
    /// The client, if it counts only there.
    pub client: Option<ClientId>,
    /// Where the user was, if it counts only there. Otherwise empty.
    pub remote: SmolStr,
}

/// A login that is remembered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecentLogin {
    /// The key under which it is remembered.
    pub key: LoginKey,
    /// The device that the user showed. When it is revoked, the login no longer counts.
    pub device: DeviceId,
    /// When the user logged in.
    pub since: Timestamp,
    /// When it expires.
    pub expires: Timestamp,
}

/// All logins that are remembered: the latest with each device.
pub type RecentLogins = ExpiringTable<RecentLogin>;

impl Expiring for RecentLogin {
    type Key = (LoginKey, DeviceId);
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.expires, (self.key.clone(), self.device))
    }
}

impl RecentLogins {
    /// Returns the logins under `key` that have not expired at `now`.
    pub fn get<'a>(
        &'a self,
        key: &'a LoginKey,
        now: Timestamp,
    ) -> impl Iterator<Item = &'a RecentLogin> {
        let all = self.of(key);
        all.filter(move |login| login.expires > now)
    }

    fn of<'a>(&'a self, key: &'a LoginKey) -> impl Iterator<Item = &'a RecentLogin> {
        let all = self.iter_from((key.clone(), DeviceId([0; 16])));
        all.take_while(move |login| login.key == *key)
    }

    /// Remembers `login` beside those with other devices. An earlier login with the same device may
    /// expire later, because its client remembers for longer. Then the new one expires at that
    /// time, too. Drops logins that have expired at `now`; if there are still too many, also those
    /// that expire first.
    pub(crate) fn remember(&mut self, login: RecentLogin, now: Timestamp) {
        let before = self.record(&login.key());
        let expires = before.map_or(login.expires, |before| before.expires.max(login.expires));
        self.insert(RecentLogin { expires, ..login });
        self.forget_old(now);
    }

    /// Does what the first release does: `login` replaces all logins under the same key.
    pub(crate) fn replace(&mut self, login: RecentLogin, now: Timestamp) {
        self.remove_all(self.of(&login.key).map(Expiring::key).collect());
        self.insert(login);
        self.forget_old(now);
    }

    /// Forgets all logins of `user`.
    pub(crate) fn forget_user(&mut self, user: UserId) {
        let first = (LoginKey { user, client: None, remote: "".into() }, DeviceId([0; 16]));
        let theirs = self.iter_from(first).take_while(|login| login.key.user == user);
        self.remove_all(theirs.map(Expiring::key).collect());
    }

    /// Drops logins that have expired at `now`; if there are still too many, also those that expire
    /// first.
    pub(crate) fn forget_old(&mut self, now: Timestamp) {
        self.expire(now, RECENT_LOGINS_MAX);
    }
}
