//! Applications that log their users in with an LDAP bind.

use core::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;

use super::{Client, ClientKey, ClientKind, Source};
use crate::id::{ClientId, DirectoryId, ObjectId, UserId};
use crate::state::State;

/// The part of a client that only LDAP needs. Its policy names exactly one source of passwords:
/// the directory behind the front, or Watchword itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LdapClient {
    /// The addresses from which it connects. If ranges of several clients contain an address, the
    /// smallest range counts.
    pub addresses: Arc<[IpNet]>,
    /// The accounts with which it searches. They need no second factor.
    pub lookup_accounts: Arc<[LookupAccount]>,
    /// For how many milliseconds after a user's answer further binds share it; see
    /// [`crate::login::challenge::burst`]. With zero, an answer covers only the binds that were waiting for it.
    pub burst_ms: u64,
    /// Whether, without a window, not even those share it.
    pub prompts_each_bind: bool,
    /// Whether further binds within that window may repeat the passcode of an accepted one.
    pub shares_passcodes: bool,
    /// Whether it must use TLS before it sends a password from another host.
    pub require_tls: bool,
    /// Whether a refusal names its reason. A reason reveals that the password was right.
    pub tell_reasons: bool,
    /// Whether it finds Watchword's own groups, and its lookup accounts can list users.
    pub allows_listing: bool,
}

/// An account that binds with its password alone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LookupAccount {
    /// An account of the client's directory.
    Entry {
        /// Its distinguished name when it was added.
        dn: Arc<str>,
        /// The id of its entry. Then only that entry counts, whatever name it has by now. `None`:
        /// the directory shows no id, and the name counts.
        object: Option<ObjectId>,
    },
    /// One of Watchword's own users, for a client without a directory.
    User(UserId),
}

impl LdapClient {
    /// The time-out of a new client. A bind lasts until its user has answered, even in a call.
    pub const TIMEOUT_MS: u64 = 120_000;
    /// The window of a client that repeats passcodes, unless an administrator chooses another. Until 1.1, every
    /// new client had it.
    pub const USUAL_BURST_MS: u64 = 5_000;

    /// A client with defaults for everything else.
    pub fn new(addresses: Arc<[IpNet]>) -> Self {
        Self {
            addresses,
            lookup_accounts: Arc::default(),
            burst_ms: 0,
            prompts_each_bind: false,
            shares_passcodes: false,
            require_tls: true,
            tell_reasons: false,
            allows_listing: false,
        }
    }

    /// For how many milliseconds after an accepted bind its passcode may come again.
    pub fn passcode_window_ms(&self) -> u64 {
        if self.shares_passcodes { self.burst_ms } else { 0 }
    }
}

/// What the upgrade from 1.1 changes about an LDAP application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LdapDefaultChange {
    /// The application.
    pub client: ClientId,
    /// Its window of five seconds becomes zero.
    pub loses_window: bool,
    /// Its passwords from other hosts are refused without TLS.
    pub needs_tls: bool,
}

impl LdapClient {
    /// The state cannot tell a default from the same value that was typed. But an administrator who allowed repeated
    /// passcodes has chosen to use the window.
    fn has_default_window(&self) -> bool {
        self.burst_ms == Self::USUAL_BURST_MS && !self.shares_passcodes
    }

    fn move_to_safe_defaults(&mut self) {
        // Zero was a choice, and meant that no two binds share an answer.
        self.prompts_each_bind = self.burst_ms == 0;
        if self.has_default_window() {
            self.burst_ms = 0;
        }
        self.require_tls = true;
    }
}

impl Client {
    /// Returns the part that only LDAP needs.
    pub fn ldap(&self) -> Option<&LdapClient> {
        match &self.kind {
            ClientKind::Ldap(ldap) => Some(ldap),
            ClientKind::Radius(_)
            | ClientKind::Radsec(_)
            | ClientKind::Sdk
            | ClientKind::PrivacyIdea(_)
            | ClientKind::Adfs(_)
            | ClientKind::Web(_) => None,
        }
    }

    /// The directory behind the front, if this is an LDAP client that has one.
    pub fn ldap_directory(&self) -> Option<DirectoryId> {
        match (self.ldap(), self.policy.first_factor.sources()) {
            (Some(_), &[Source::Directory(id)]) => Some(id),
            _ => None,
        }
    }
}

impl State {
    /// The LDAP client that connects from `address`: the one with the smallest range that contains it.
    pub fn ldap_client(&self, address: IpAddr) -> Option<(ClientId, &Client)> {
        let smallest = IpNet::from(address.to_canonical());
        let mut ranges = std::iter::successors(Some(smallest), IpNet::supernet);
        ranges.find_map(|range| self.clients_with(ClientKey::LdapRange(range)).next())
    }

    /// The LDAP applications whose sign-ins change when the upgrade from 1.1 is finished. Empty afterwards.
    pub fn ldap_default_changes(&self) -> Vec<LdapDefaultChange> {
        let mut changes = Vec::new();
        if self.rules().has_safe_ldap_defaults {
            return changes;
        }
        for (id, client) in self.clients() {
            let Some(ldap) = client.ldap() else { continue };
            let is_local = ldap.addresses.iter().all(|range| range.addr().is_loopback());
            let loses_window = ldap.has_default_window();
            let needs_tls = !ldap.require_tls && !is_local;
            if loses_window || needs_tls {
                changes.push(LdapDefaultChange { client: id, loses_window, needs_tls });
            }
        }
        changes
    }

    /// Makes those changes, in the entry `index`.
    pub(crate) fn move_ldap_defaults(&mut self, index: u64) {
        let ldap = self.clients().filter(|(_, client)| client.ldap().is_some());
        let ids: Vec<_> = ldap.map(|(id, _)| id).collect();
        for id in ids {
            self.revise_client(index, id, |client| {
                if let ClientKind::Ldap(ldap) = &mut client.kind {
                    ldap.move_to_safe_defaults();
                }
            });
        }
    }
}
