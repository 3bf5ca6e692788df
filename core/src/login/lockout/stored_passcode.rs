//! Passcodes that an application may have stored, as part of what it takes for a password.
//!
//! Nextcloud checks `password,passcode` again every five minutes, and a VPN client sends it at each
//! reconnection. Such a passcode is used up, but it is no guess, and must not lock its user out. Its time
//! step is soon outside the window, and the user then uses later ones elsewhere. So the state keeps
//! the steps themselves.

use std::sync::Arc;

use crate::client::ClientKind;
use crate::id::{ClientId, DeviceId};
use crate::limits::{STORED_PASSCODES_MAX, TOKEN_STORED_PASSCODES_MAX};
use crate::login::attempt::Asker;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// The latest passcodes of one token that one client has accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StoredPasscodes {
    pub(crate) token: DeviceId,
    pub(crate) client: ClientId,
    /// Their time steps or counters, the latest first. Each of the user's sessions has its own.
    pub(crate) moving_factors: Arc<[u64]>,
    /// Log index of the latest.
    pub(crate) index: u64,
}

/// Those of all tokens and clients.
#[derive(Clone, Default)]
pub(crate) struct StoredPasscodeTable {
    by_token: OrdMap<(DeviceId, ClientId), StoredPasscodes>,
    by_age: OrdMap<(u64, DeviceId, ClientId), ()>,
}

impl StoredPasscodeTable {
    /// Notes an accepted passcode. If the table is full, drops the record that was changed longest ago.
    pub(crate) fn note(
        &mut self,
        token: DeviceId,
        client: ClientId,
        moving_factor: u64,
        index: u64,
    ) {
        let all = [moving_factor].into_iter().chain(self.of(token, client).iter().copied());
        let moving_factors = all.take(TOKEN_STORED_PASSCODES_MAX).collect();
        self.insert(StoredPasscodes { token, client, moving_factors, index });
        while self.by_token.len() > STORED_PASSCODES_MAX
            && let Some(&oldest @ (_, token, client)) = self.by_age.get_min().map(|(key, ())| key)
        {
            self.by_age.remove(&oldest);
            self.by_token.remove(&(token, client));
        }
    }

    fn of(&self, token: DeviceId, client: ClientId) -> &[u64] {
        self.by_token.get(&(token, client)).map_or(&[], |stored| &stored.moving_factors)
    }

    fn insert(&mut self, stored: StoredPasscodes) {
        let StoredPasscodes { token, client, index, .. } = stored;
        if let Some(before) = self.by_token.insert((token, client), stored) {
            self.by_age.remove(&(before.index, token, client));
        }
        self.by_age.insert((index, token, client), ());
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &StoredPasscodes> {
        self.by_token.iter().map(|(_, stored)| stored)
    }

    pub(crate) fn from_records(records: impl IntoIterator<Item = StoredPasscodes>) -> Self {
        let mut table = Self::default();
        records.into_iter().for_each(|stored| table.insert(stored));
        table
    }
}

impl State {
    /// The client of `asker`, if it gets a password and a passcode in one field, and cannot tell them apart.
    pub fn client_that_stores_passcodes(&self, asker: Asker) -> Option<ClientId> {
        let Asker::Client(id) = asker else { return None };
        let client = self.client(id)?;
        let has_one_field = match client.kind {
            ClientKind::Radius(_) | ClientKind::Radsec(_) | ClientKind::Ldap(_) => true,
            ClientKind::Sdk
            | ClientKind::PrivacyIdea(_)
            | ClientKind::Adfs(_)
            | ClientKind::Web(_) => false,
        };
        (has_one_field && !client.policy.first_factor.sources().is_empty()).then_some(id)
    }

    /// The time steps or counters of the latest passcodes of `token` that `client` has accepted.
    pub fn stored_passcodes(&self, token: DeviceId, client: ClientId) -> &[u64] {
        self.stored_passcodes.of(token, client)
    }
}
