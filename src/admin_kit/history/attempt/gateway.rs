//! Selects attempts by the gateway that has sent them.

use ipnet::IpNet;
use watchword_core::login::attempt::Attempt;

/// What somebody has typed to find the attempts through a gateway.
pub enum GatewayFilter<'a> {
    /// All gateways in a network.
    Network(IpNet),
    /// A whole name or an address. As a part, `sw-1` would find `sw-17`, too.
    One(&'a str),
}

impl<'a> GatewayFilter<'a> {
    /// Reads what was typed.
    pub fn new(typed: &'a str) -> Self {
        typed.trim().parse().map_or(Self::One(typed), Self::Network)
    }

    /// Whether `attempt` has come through such a gateway.
    pub fn takes(&self, attempt: &Attempt) -> bool {
        let Some(gateway) = &attempt.gateway else { return false };
        match self {
            Self::Network(network) => gateway.addresses().any(|address| network.contains(&address)),
            Self::One(wanted) => gateway.matches(wanted),
        }
    }
}
