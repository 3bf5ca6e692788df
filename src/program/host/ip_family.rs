//! For `check`: finds listeners that take only IPv4 where their callers can only use IPv6.
//!
//! The default addresses are `0.0.0.0`. They can be bound on any host, so binding proves nothing.

use std::net::SocketAddr;
use std::{fs, io};

/// Whether IPv6 is this host's only way to other hosts.
pub(super) fn is_host_ipv6_only() -> io::Result<bool> {
    let addresses = match fs::read_to_string("/proc/net/if_inet6") {
        // IPv6 is switched off.
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
        read => read?,
    };
    Ok(is_ipv6_only(&fs::read_to_string("/proc/net/route")?, &addresses))
}

/// Whether these listeners are meant for other hosts, but none of them takes IPv6.
pub(super) fn lack_ipv6(listeners: &[SocketAddr]) -> bool {
    listeners.iter().all(SocketAddr::is_ipv4)
        && listeners.iter().any(|address| address.ip().is_unspecified())
}

/// `routes` has a heading and then the IPv4 routes, without those of loopback. `addresses` has the
/// IPv6 addresses, with their scope in the fourth column.
fn is_ipv6_only(routes: &str, addresses: &str) -> bool {
    const GLOBAL: &str = "00";
    let is_global = |line: &str| line.split_whitespace().nth(3) == Some(GLOBAL);
    routes.lines().nth(1).is_none() && addresses.lines().any(is_global)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_ipv6_only_with_a_global_address_and_no_ipv4_route() {
        let none = "Iface\tDestination\tGateway\n";
        let some = "Iface\tDestination\tGateway\neth0\t000200C0\t00000000\n";
        let loopback = "00000000000000000000000000000001 01 80 10 80       lo\n";
        let global = "20010db8000000000000000000000007 02 40 00 80     eth0\n";
        assert!(is_ipv6_only(none, global));
        assert!(!is_ipv6_only(some, global));
        assert!(!is_ipv6_only(none, loopback), "it has no network at all");
    }

    #[test]
    fn one_ipv6_listener_is_enough_and_loopback_needs_none() {
        let lack = |all: &[&str]| {
            lack_ipv6(&Vec::from_iter(all.iter().map(|one| one.parse().expect("an address"))))
        };
        assert!(lack(&["0.0.0.0:1812"]));
        assert!(!lack(&["0.0.0.0:1812", "[::]:1812"]));
        assert!(!lack(&["127.0.0.1:7480"]) && !lack(&[]));
    }
}
