//! Selects attempts by where they came from.

use std::net::IpAddr;

use ipnet::IpNet;
use watchword_core::login::attempt::Attempt;

/// What somebody has typed to find the attempts from one place.
pub(super) enum OriginFilter {
    /// An address or a network. As a text, `192.0.2.1` would find `192.0.2.10`, too.
    Network(IpNet),
    /// A part of the address or of the browser's name, in lower case. Gateways report MAC addresses
    /// and phone numbers, too.
    Text(String),
}

impl OriginFilter {
    pub(super) fn new(typed: &str) -> Self {
        let network = typed.parse().or_else(|_| typed.parse::<IpAddr>().map(IpNet::from));
        network.map_or_else(|_| Self::Text(typed.to_lowercase()), Self::Network)
    }

    pub(super) fn takes(&self, attempt: &Attempt) -> bool {
        match self {
            Self::Network(_) => self.may_take(attempt.remote.as_bytes()),
            Self::Text(text) => {
                format!("{} {}", attempt.remote, attempt.browser).to_lowercase().contains(text)
            }
        }
    }

    /// Whether an attempt from this address is worth reading.
    pub(super) fn may_take(&self, remote: &[u8]) -> bool {
        let Self::Network(network) = self else { return true };
        let address = str::from_utf8(remote).ok().and_then(|text| text.parse::<IpAddr>().ok());
        address.is_some_and(|address| network.contains(&address))
    }
}
