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
    /// [`crate::login::burst`]. With zero, each bind asks the user.
    pub burst_ms: u64,
    /// Whether further binds within that window may repeat the passcode of an accepted one.
    pub shares_passcodes: bool,
    /// Whether it must use TLS before it sends a password.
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
    /// The burst window of a new client.
    pub const BURST_MS: u64 = 5_000;

    /// A client with defaults for everything else.
    pub fn new(addresses: Arc<[IpNet]>) -> Self {
        Self {
            addresses,
            lookup_accounts: Arc::default(),
            burst_ms: Self::BURST_MS,
            shares_passcodes: false,
            require_tls: false,
            tell_reasons: false,
            allows_listing: false,
        }
    }

    /// For how many milliseconds after an accepted bind its passcode may come again.
    pub fn passcode_window_ms(&self) -> u64 {
        if self.shares_passcodes { self.burst_ms } else { 0 }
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
}
