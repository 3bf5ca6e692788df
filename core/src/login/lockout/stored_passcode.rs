//! Passcodes that an application may have stored, as part of what it takes for a password.
//!
//! Nextcloud checks `password,passcode` again every five minutes, and a VPN client sends it at each
//! reconnection. Such a passcode is used up, but it is no guess, and must not lock its user out. Its time
//! step is soon outside the window, and the user then uses later ones elsewhere. So the state keeps
//! the steps themselves.

use std::sync::Arc;

use crate::client::ClientKind;
use crate::expiring::{Expiring, ExpiringTable};
use crate::id::{ClientId, DeviceId};
use crate::limits::{STORED_PASSCODES_MAX, TOKEN_STORED_PASSCODES_MAX};
use crate::login::attempt::Asker;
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
pub(crate) type StoredPasscodeTable = ExpiringTable<StoredPasscodes>;

impl Expiring for StoredPasscodes {
    type Key = (DeviceId, ClientId);
    type Time = u64;

    fn time_and_key(&self) -> (u64, Self::Key) {
        (self.index, (self.token, self.client))
    }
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
        self.shrink_to(STORED_PASSCODES_MAX);
    }

    fn of(&self, token: DeviceId, client: ClientId) -> &[u64] {
        self.record(&(token, client)).map_or(&[], |stored| &stored.moving_factors)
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
