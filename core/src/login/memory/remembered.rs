//! Recent logins in which users showed both factors, for clients that do not ask for the second one
//! again at once.
//!
//! A login that is remembered here replaces a second factor. So only the entry that accepts a
//! second factor adds it.

use smol_str::SmolStr;

use crate::id::{ClientId, DeviceId, UserId};
use crate::limits::RECENT_LOGINS_MAX;
use crate::persistent_map::OrdMap;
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
#[derive(Clone, Default)]
pub struct RecentLogins {
    by_key: OrdMap<(LoginKey, DeviceId), RecentLogin>,
    by_expiry: OrdMap<(Timestamp, LoginKey, DeviceId), ()>,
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
        let first = (key.clone(), DeviceId([0; 16]));
        let all = self.by_key.range(first..);
        all.take_while(move |((held, _), _)| held == key).map(|(_, login)| login)
    }

    /// Remembers `login` beside those with other devices. An earlier login with the same device may
    /// expire later, because its client remembers for longer. Then the new one expires at that
    /// time, too. Drops logins that have expired at `now`; if there are still too many, also those
    /// that expire first.
    pub(crate) fn remember(&mut self, login: RecentLogin, now: Timestamp) {
        let before = self.forget(&login.key, login.device);
        let expires = before.map_or(login.expires, |before| before.expires.max(login.expires));
        self.insert(RecentLogin { expires, ..login });
        self.forget_old(now);
    }

    /// Does what the first release does: `login` replaces all logins under the same key.
    pub(crate) fn replace(&mut self, login: RecentLogin, now: Timestamp) {
        let before: Vec<_> = self.of(&login.key).map(|before| before.device).collect();
        for device in before {
            self.forget(&login.key, device);
        }
        self.insert(login);
        self.forget_old(now);
    }

    /// Forgets all logins of `user`.
    pub(crate) fn forget_user(&mut self, user: UserId) {
        let first = (LoginKey { user, client: None, remote: "".into() }, DeviceId([0; 16]));
        let keys = self.by_key.range(first..).map(|(key, _)| key);
        let theirs: Vec<_> = keys.take_while(|(key, _)| key.user == user).cloned().collect();
        for (key, device) in theirs {
            self.forget(&key, device);
        }
    }

    /// Drops logins that have expired at `now`; if there are still too many, also those that expire
    /// first.
    pub(crate) fn forget_old(&mut self, now: Timestamp) {
        while let Some((expires, key, device)) =
            self.by_expiry.get_min().map(|(key, ())| key.clone())
        {
            if expires > now && self.by_key.len() <= RECENT_LOGINS_MAX {
                break;
            }
            self.forget(&key, device);
        }
    }

    fn insert(&mut self, login: RecentLogin) {
        self.by_expiry.insert((login.expires, login.key.clone(), login.device), ());
        self.by_key.insert((login.key.clone(), login.device), login);
    }

    fn forget(&mut self, key: &LoginKey, device: DeviceId) -> Option<RecentLogin> {
        let login = self.by_key.remove(&(key.clone(), device))?;
        self.by_expiry.remove(&(login.expires, key.clone(), device));
        Some(login)
    }

    /// Returns all logins, by key.
    pub fn iter(&self) -> impl Iterator<Item = &RecentLogin> {
        self.by_key.iter().map(|(_, login)| login)
    }

    pub(crate) fn from_records(records: Vec<RecentLogin>) -> Self {
        let mut logins = Self::default();
        for login in records {
            logins.forget(&login.key, login.device);
            logins.insert(login);
        }
        logins
    }
}
