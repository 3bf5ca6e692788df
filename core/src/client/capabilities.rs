//! What accepted logins have shown about the devices that send from each address.
//!
//! A client may be a range of addresses with many devices. What one device does says nothing about
//! the others.

use core::net::{IpAddr, Ipv4Addr};
use std::ops::Bound;

use ipnet::IpNet;

use crate::client::{Client, RadiusClient, RadiusHabits};
use crate::id::ClientId;
use crate::limits::HABITS_MAX;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// The habits of one address of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AddressHabits {
    pub(crate) client: ClientId,
    pub(crate) address: IpAddr,
    pub(crate) habits: RadiusHabits,
    /// Log index of the first login that has shown one of them.
    pub(crate) since: u64,
}

/// The habits of all addresses that are remembered.
#[derive(Clone, Default)]
pub(crate) struct Habits {
    by_address: OrdMap<(ClientId, IpAddr), AddressHabits>,
    by_age: OrdMap<(u64, ClientId, IpAddr), ()>,
}

impl Habits {
    fn of(&self, client: ClientId, address: IpAddr) -> RadiusHabits {
        let known = self.by_address.get(&(client, address));
        known.map_or_else(RadiusHabits::default, |known| known.habits)
    }

    fn of_client(&self, client: ClientId) -> impl Iterator<Item = &AddressHabits> {
        // This is the lowest of all addresses.
        let first = (client, IpAddr::V4(Ipv4Addr::UNSPECIFIED));
        let all = self.by_address.range_from(Bound::Included(&first));
        all.take_while(move |((other, _), _)| *other == client).map(|(_, known)| known)
    }

    /// Adds habits to those of an address. If there are too many addresses, drops the one that was
    /// learnt first.
    pub(crate) fn learn(&mut self, shown: AddressHabits) {
        let AddressHabits { client, address, .. } = shown;
        let known = match self.by_address.get(&(client, address)) {
            Some(&known) => AddressHabits { habits: known.habits.or(shown.habits), ..known },
            None => shown,
        };
        self.insert(known);
        while self.by_address.len() > HABITS_MAX
            && let Some(&(_, client, address)) = self.by_age.first().map(|(key, ())| key)
        {
            self.forget(client, address);
        }
    }

    fn insert(&mut self, known: AddressHabits) {
        let AddressHabits { client, address, since, .. } = known;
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

    /// Returns the habits of all addresses, by client and address.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &AddressHabits> {
        self.by_address.iter().map(|(_, known)| known)
    }

    pub(crate) fn from_records(records: impl IntoIterator<Item = AddressHabits>) -> Self {
        let mut habits = Self::default();
        records.into_iter().for_each(|known| habits.insert(known));
        habits
    }
}

impl State {
    /// Returns what accepted logins have shown about the device that sends from `address` as the
    /// client `id`. Before feature level 2, all addresses of a client share its habits.
    pub fn habits(&self, id: ClientId, address: IpAddr) -> RadiusHabits {
        match self.rules().learns_by_address {
            true => self.habits.of(id, address),
            false => {
                let radius = self.client(id).and_then(Client::radius);
                radius.map_or_else(RadiusHabits::default, |radius| radius.habits)
            }
        }
    }

    /// Returns the habits of the client `id` by address, or before feature level 2 by range.
    pub fn habits_of(&self, id: ClientId) -> Vec<(IpNet, RadiusHabits)> {
        if self.rules().learns_by_address {
            let all = self.habits.of_client(id);
            return all.map(|known| (known.address.into(), known.habits)).collect();
        }
        let Some(radius) = self.client(id).and_then(Client::radius) else { return Vec::new() };
        radius.addresses.iter().map(|range| (*range, radius.habits)).collect()
    }

    /// Begins to keep habits by address. If a client has only one address, that address gets the
    /// client's habits.
    pub(crate) fn learn_by_address(&mut self) {
        for (client, held) in self.clients.iter() {
            if let Some(RadiusClient { addresses, habits, .. }) = held.radius()
                && let [only] = **addresses
                && only.prefix_len() == only.max_prefix_len()
                && *habits != RadiusHabits::default()
            {
                let (client, address, habits) = (*client, only.addr(), *habits);
                self.habits.learn(AddressHabits { client, address, habits, since: held.revision });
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
        let signs = RadiusHabits { signs: true, is_no_proxy: false };
        let mut habits = Habits::default();
        let mut learn = |number: u32, since: u64| {
            habits.learn(AddressHabits { client, address: address(number), habits: signs, since });
        };
        let most = u32::try_from(HABITS_MAX).expect("fits");
        // The highest addresses first, and the first of all once more.
        (1..=most).rev().zip(1..).for_each(|(number, since)| learn(number, since));
        learn(most, u64::from(most) + 1);
        learn(most + 1, u64::from(most) + 2);
        assert_eq!(habits.iter().count(), HABITS_MAX);
        let known = [1, most - 1, most, most + 1].map(|one| habits.of(client, address(one)).signs);
        assert_eq!(known, [true, true, false, true]);
    }
}
