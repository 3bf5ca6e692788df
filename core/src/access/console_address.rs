//! Finds an address from which owners could reach the console despite its denied networks.

use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use core::ops::RangeInclusive;

use ipnet::IpNet;

use crate::client::CONSOLE;
use crate::id::UserId;
use crate::state::State;

/// The IPv4 addresses that hosts have: all but 0.0.0.0/8, multicast and the reserved range above it.
const IPV4_HOSTS: RangeInclusive<u128> = 0x0100_0000..=0xdfff_ffff;
/// The same for IPv6: loopback, 2000::/3 and fc00::/7.
const IPV6_HOSTS: [RangeInclusive<u128>; 3] =
    [1..=1, (0x2000 << 112)..=((0x4000 << 112) - 1), (0xfc00 << 112)..=((0xfe00 << 112) - 1)];

impl State {
    /// An address that the console does not deny, and that `owner` can be expected to have. `before` is the
    /// state before a change. Many networks have no IPv6, so only an open session shows that the owner has.
    pub(super) fn console_address(&self, owner: UserId, before: &Self) -> Option<IpAddr> {
        let console = &self.client(CONSOLE)?.policy;
        if let Some(address) = free_ipv4(&console.denied_networks) {
            return Some(address);
        }
        // Sessions expire, so an earlier change that denied all of IPv4 stands for the session it relied on.
        if free_ipv4(&before.client(CONSOLE)?.policy.denied_networks).is_none() {
            return free_ipv6(&console.denied_networks);
        }
        let sessions = before.accesses.sessions_of(owner).filter_map(|id| before.accesses.get(id));
        let open = sessions.filter(|session| session.is_open(self.time));
        let allowed = open.filter(|session| console.denies(&session.label).is_none());
        allowed.filter_map(|session| session.label.parse().ok()).find(IpAddr::is_ipv6)
    }
}

fn free_ipv4(denied: &[IpNet]) -> Option<IpAddr> {
    let ranges = denied.iter().filter_map(|network| match network {
        IpNet::V4(it) => {
            Some(u128::from(it.network().to_bits())..=u128::from(it.broadcast().to_bits()))
        }
        IpNet::V6(_) => None,
    });
    let free = first_free(IPV4_HOSTS, ranges.collect())?;
    Some(Ipv4Addr::from_bits(free.try_into().ok()?).into())
}

fn free_ipv6(denied: &[IpNet]) -> Option<IpAddr> {
    let ranges = denied.iter().filter_map(|network| match network {
        IpNet::V4(_) => None,
        IpNet::V6(it) => Some(it.network().to_bits()..=it.broadcast().to_bits()),
    });
    let free = IPV6_HOSTS.into_iter().find_map(|hosts| first_free(hosts, ranges.clone().collect()));
    free.map(|bits| Ipv6Addr::from_bits(bits).into())
}

/// The lowest of `hosts` that is in none of the `denied` ranges.
fn first_free(hosts: RangeInclusive<u128>, mut denied: Vec<RangeInclusive<u128>>) -> Option<u128> {
    denied.sort_unstable_by_key(|range| *range.start());
    let mut free = *hosts.start();
    for range in denied {
        if range.contains(&free) {
            free = range.end().checked_add(1)?;
        }
    }
    hosts.contains(&free).then_some(free)
}
