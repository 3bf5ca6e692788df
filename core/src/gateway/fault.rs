//! A known gateway that has stopped working.
//!
//! The leader finds that out from all nodes' traffic, and `core` only stores it. So the alert lasts through a
//! quiet night and a restart, until the gateway is heard again.

use core::net::IpAddr;

use smol_str::SmolStr;

use crate::time::Timestamp;

/// What is wrong with a gateway.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewayFault {
    /// Why its users cannot sign in.
    pub cause: GatewayFaultCause,
    /// No authentic request has come after this time. A later one ends the fault.
    pub since: Timestamp,
    /// When the leader found it.
    pub found: Timestamp,
    /// The subject of its alert. Gateways that fail together share it.
    pub subject: SmolStr,
}

/// Why a gateway's users cannot sign in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GatewayFaultCause {
    /// Its requests are made with another shared secret.
    WrongSecret,
    /// Its requests lack a Message-Authenticator, and must have one.
    Unsigned,
    /// Its requests come from this address, which no application has.
    NewAddress(IpAddr),
    /// Its requests have an unknown NAS-Identifier, or fit several applications.
    Unmatched,
    /// Nothing arrives. It usually sends at least this many requests an hour.
    Silent(u32),
}

impl GatewayFaultCause {
    /// Whether the two differ at most in their details.
    pub fn is_like(self, other: Self) -> bool {
        core::mem::discriminant(&self) == core::mem::discriminant(&other)
    }
}
