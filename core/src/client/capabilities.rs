//! What accepted logins have shown about the gateways that send from each address.
//!
//! A client may be a range of addresses, and what one of them does says nothing about the others. Gateways
//! that share an address are judged together: the sender of a request chooses the name in it.

use core::net::{IpAddr, Ipv4Addr};
use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;

use crate::client::{Client, RadiusCapabilities, RadiusClient, Requirement};
use crate::expiring::{Expiring, ExpiringTable};
use crate::id::ClientId;
use crate::limits::CAPABILITIES_MAX;
use crate::state::State;

/// A digest of the name that a gateway gives itself in its requests. Zero if it gives none, or if the
/// cluster does not tell gateways apart yet.
pub type GatewayMark = u64;

/// The capabilities of one gateway at one address of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AddressCapabilities {
    pub(crate) client: ClientId,
    pub(crate) address: IpAddr,
    pub(crate) gateway: GatewayMark,
    pub(crate) capabilities: RadiusCapabilities,
    /// Log index of the first login that has shown one of them.
    pub(crate) since: u64,
}

impl Expiring for AddressCapabilities {
    type Key = (ClientId, IpAddr, GatewayMark);
    type Time = u64;

    fn time_and_key(&self) -> (u64, Self::Key) {
        (self.since, (self.client, self.address, self.gateway))
    }
}

/// The capabilities of all gateways that are remembered.
pub(crate) type CapabilityTable = ExpiringTable<AddressCapabilities>;

impl CapabilityTable {
    /// The gateways at one address, the one without a name first.
    fn at(&self, client: ClientId, address: IpAddr) -> impl Iterator<Item = &AddressCapabilities> {
        let all = self.iter_from((client, address, 0));
        all.take_while(move |known| known.client == client && known.address == address)
    }

    /// What any gateway at the address has shown.
    fn of(&self, client: ClientId, address: IpAddr) -> RadiusCapabilities {
        let mut shown = RadiusCapabilities::default();
        for known in self.at(client, address) {
            shown = shown.or(known.capabilities);
            if shown.signs && shown.is_no_proxy {
                break;
            }
        }
        shown
    }

    fn of_client(&self, client: ClientId) -> impl Iterator<Item = &AddressCapabilities> {
        // This is the lowest of all addresses.
        let first = (client, IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);
        self.iter_from(first).take_while(move |known| known.client == client)
    }

    /// Adds capabilities to those of a gateway. If there are too many gateways, drops the one that was
    /// learnt first.
    pub(crate) fn learn(&mut self, shown: AddressCapabilities) {
        let known = match self.record(&shown.key()) {
            Some(&known) => AddressCapabilities {
                capabilities: known.capabilities.or(shown.capabilities),
                ..known
            },
            None => shown,
        };
        self.insert(known);
        self.shrink_to(CAPABILITIES_MAX);
    }

    /// Drops the addresses of a client for which `stays` is false.
    pub(crate) fn retain_addresses(&mut self, client: ClientId, stays: impl Fn(IpAddr) -> bool) {
        let gone = self.of_client(client).filter(|known| !stays(known.address));
        self.remove_all(gone.map(Expiring::key).collect());
    }
}

impl State {
    /// Returns what accepted logins have shown about `address` as the client `id`. Before feature level 2,
    /// all addresses of a client share its capabilities.
    pub fn capabilities(&self, id: ClientId, address: IpAddr) -> RadiusCapabilities {
        if self.rules().learns_by_address {
            return self.capabilities.of(id, address);
        }
        let radius = self.client(id).and_then(Client::radius);
        radius.map_or_else(RadiusCapabilities::default, |radius| radius.capabilities)
    }

    /// Whether the name `gateway` is worth a record at `address`. Two names show that devices share it. More
    /// would let one sender push the other addresses out of the table.
    pub fn is_new_device(&self, id: ClientId, address: IpAddr, gateway: GatewayMark) -> bool {
        gateway != 0
            && self.rules().learns_by_gateway
            && self.capabilities.record(&(id, address, gateway)).is_none()
            && !self.has_several_devices(id, address)
    }

    /// Whether devices with different NAS names have sent from `address` as the client `id`.
    pub fn has_several_devices(&self, id: ClientId, address: IpAddr) -> bool {
        self.capabilities.at(id, address).filter(|known| known.gateway != 0).nth(1).is_some()
    }

    /// The addresses at which 1.1 has seen a device that does not sign, beside one that does. The first one's
    /// requests are now dropped.
    pub fn addresses_with_unsigned_devices(&self) -> BTreeSet<(ClientId, IpAddr)> {
        let mut found = BTreeSet::new();
        for known in self.capabilities.iter().filter(|known| !known.capabilities.signs) {
            let Some(radius) = self.client(known.client).and_then(Client::radius) else { continue };
            if radius.require_message_authenticator == Requirement::Auto
                && self.capabilities(known.client, known.address).signs
            {
                found.insert((known.client, known.address));
            }
        }
        found
    }

    /// Returns the capabilities of the client `id` by address, or before feature level 2 by range. An
    /// address has what any of its gateways has.
    pub fn capabilities_of(&self, id: ClientId) -> Vec<(IpNet, RadiusCapabilities)> {
        if self.rules().learns_by_address {
            let mut all = BTreeMap::<IpNet, RadiusCapabilities>::new();
            for known in self.capabilities.of_client(id) {
                let shown = all.entry(known.address.into()).or_default();
                *shown = shown.or(known.capabilities);
            }
            return all.into_iter().collect();
        }
        let Some(radius) = self.client(id).and_then(Client::radius) else { return Vec::new() };
        radius.addresses.iter().map(|range| (*range, radius.capabilities)).collect()
    }

    /// Begins to keep capabilities by address. If a client has only one address, that address gets the
    /// client's capabilities.
    pub(crate) fn learn_by_address(&mut self) {
        for (client, held) in self.clients.iter() {
            if let Some(RadiusClient { addresses, capabilities, .. }) = held.radius()
                && let [only] = **addresses
                && only.prefix_len() == only.max_prefix_len()
                && *capabilities != RadiusCapabilities::default()
            {
                let (client, address, capabilities) = (*client, only.addr(), *capabilities);
                self.capabilities.learn(AddressCapabilities {
                    client,
                    address,
                    gateway: 0,
                    capabilities,
                    since: held.revision,
                });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_that_was_learnt_first_gives_way() {
        let client = ClientId([1; 16]);
        let address = |number: u32| IpAddr::V4(Ipv4Addr::from(number));
        let signs = RadiusCapabilities { signs: true, is_no_proxy: false };
        let mut capabilities = CapabilityTable::default();
        let mut learn = |number: u32, since: u64| {
            capabilities.learn(AddressCapabilities {
                client,
                address: address(number),
                gateway: 0,
                capabilities: signs,
                since,
            });
        };
        let most = u32::try_from(CAPABILITIES_MAX).expect("fits");
        // The highest addresses first, and the first of all once more.
        (1..=most).rev().zip(1..).for_each(|(number, since)| learn(number, since));
        learn(most, u64::from(most) + 1);
        learn(most + 1, u64::from(most) + 2);
        assert_eq!(capabilities.iter().count(), CAPABILITIES_MAX);
        let known =
            [1, most - 1, most, most + 1].map(|one| capabilities.of(client, address(one)).signs);
        assert_eq!(known, [true, true, false, true]);
    }
}
