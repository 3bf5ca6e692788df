//! What accepted logins have shown about the devices that send from each address.
//!
//! A client may be a range of addresses with many devices. What one device does says nothing about
//! the others.

use core::net::{IpAddr, Ipv4Addr};
use std::ops::Bound;

use ipnet::IpNet;

use crate::client::{Client, RadiusCapabilities, RadiusClient};
use crate::id::ClientId;
use crate::limits::CAPABILITIES_MAX;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// The capabilities of one address of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AddressCapabilities {
    pub(crate) client: ClientId,
    pub(crate) address: IpAddr,
    pub(crate) capabilities: RadiusCapabilities,
    /// Log index of the first login that has shown one of them.
    pub(crate) since: u64,
}

/// The capabilities of all addresses that are remembered.
#[derive(Clone, Default)]
pub(crate) struct CapabilityTable {
    by_address: OrdMap<(ClientId, IpAddr), AddressCapabilities>,
    by_age: OrdMap<(u64, ClientId, IpAddr), ()>,
}

impl CapabilityTable {
    fn of(&self, client: ClientId, address: IpAddr) -> RadiusCapabilities {
        let known = self.by_address.get(&(client, address));
        known.map_or_else(RadiusCapabilities::default, |known| known.capabilities)
    }

    fn of_client(&self, client: ClientId) -> impl Iterator<Item = &AddressCapabilities> {
        // This is the lowest of all addresses.
        let first = (client, IpAddr::V4(Ipv4Addr::UNSPECIFIED));
        let all = self.by_address.range_from(Bound::Included(&first));
        all.take_while(move |((other, _), _)| *other == client).map(|(_, known)| known)
    }

    /// Adds capabilities to those of an address. If there are too many addresses, drops the one that was
    /// learnt first.
    pub(crate) fn learn(&mut self, shown: AddressCapabilities) {
        let AddressCapabilities { client, address, .. } = shown;
        let known = match self.by_address.get(&(client, address)) {
            Some(&known) => AddressCapabilities {
                capabilities: known.capabilities.or(shown.capabilities),
                ..known
            },
            None => shown,
        };
        self.insert(known);
        while self.by_address.len() > CAPABILITIES_MAX
            && let Some(&(_, client, address)) = self.by_age.first().map(|(key, ())| key)
        {
            self.forget(client, address);
        }
    }

    fn insert(&mut self, known: AddressCapabilities) {
        let AddressCapabilities { client, address, since, .. } = known;
        self.by_address.insert((client, address), known);
        self.by_age.insert((since, client, address), ());
    }

    fn forget(&mut self, client: ClientId, address: IpAddr) {
        if let Some(known) = self.by_address.remove(&(client, address)) {
            self.by_age.remove(&(known.since, client, address));
        }
    }

    /// Drops the addresses of a client for which `stays` is false.
    pub(crate) fn retain(&mut self, client: ClientId, stays: impl Fn(IpAddr) -> bool) {
        let all = self.of_client(client).map(|known| known.address);
        let gone: Vec<_> = all.filter(|address| !stays(*address)).collect();
        gone.into_iter().for_each(|address| self.forget(client, address));
    }

    /// Returns the capabilities of all addresses, by client and address.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &AddressCapabilities> {
        self.by_address.iter().map(|(_, known)| known)
    }

    pub(crate) fn from_records(records: impl IntoIterator<Item = AddressCapabilities>) -> Self {
        let mut capabilities = Self::default();
        records.into_iter().for_each(|known| capabilities.insert(known));
        capabilities
    }
}

impl State {
    /// Returns what accepted logins have shown about the device that sends from `address` as the
    /// client `id`. Before feature level 2, all addresses of a client share its capabilities.
    pub fn capabilities(&self, id: ClientId, address: IpAddr) -> RadiusCapabilities {
        match self.rules().learns_by_address {
            true => self.capabilities.of(id, address),
            false => {
                let radius = self.client(id).and_then(Client::radius);
                radius.map_or_else(RadiusCapabilities::default, |radius| radius.capabilities)
            }
        }
    }

    /// Returns the capabilities of the client `id` by address, or before feature level 2 by range.
    pub fn capabilities_of(&self, id: ClientId) -> Vec<(IpNet, RadiusCapabilities)> {
        if self.rules().learns_by_address {
            let all = self.capabilities.of_client(id);
            return all.map(|known| (known.address.into(), known.capabilities)).collect();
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
