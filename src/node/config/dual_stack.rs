//! `dual_stack`: each listener at `0.0.0.0` also takes IPv6.
//!
//! It is a key, and not the default, so that an upgrade opens no port that a firewall does not expect.

use std::fs;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use super::Config;

pub(super) fn apply(config: &mut Config) {
    // The file is missing if the kernel has no IPv6.
    let Ok(is_v6_only) = fs::read_to_string("/proc/sys/net/ipv6/bindv6only") else { return };
    add_sockets(config);
    if is_v6_only.trim() == "0" {
        widen_sockets(config);
    }
}

/// These listeners have a socket for each IP version.
fn add_sockets(config: &mut Config) {
    let mut lists = vec![&mut config.radius.listen, &mut config.radius.accounting];
    lists.extend(config.radsec.as_mut().map(|radsec| &mut radsec.listen));
    if let Some(ldap) = &mut config.ldap {
        lists.push(&mut ldap.listen);
        lists.extend(ldap.tls_listen.as_mut());
    }
    for list in lists {
        let missing = list.iter().filter_map(|it| as_ipv6(*it)).filter(|it| !list.contains(it));
        let missing: Vec<_> = missing.collect();
        list.extend(missing);
    }
}

/// These have one socket, which takes both versions at `[::]`.
fn widen_sockets(config: &mut Config) {
    let mut addresses = vec![&mut config.peers.listen, &mut config.metrics.listen];
    if let Some(https) = &mut config.https {
        addresses.push(&mut https.listen);
        addresses.extend(https.sdk_listen.as_mut());
    }
    for address in addresses {
        *address = as_ipv6(*address).unwrap_or(*address);
    }
}

/// `[::]` with the same port, if `address` is `0.0.0.0`.
fn as_ipv6(address: SocketAddr) -> Option<SocketAddr> {
    (address.ip() == Ipv4Addr::UNSPECIFIED).then(|| (Ipv6Addr::UNSPECIFIED, address.port()).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_wildcard_addresses_gain_ipv6() {
        let text = "data_dir = 'd'\n[https]\n[ldap]\nlisten = ['0.0.0.0:389', '[::]:389']\n\
                    [radius]\naccounting = ['192.0.2.1:1813']";
        let mut config: Config = toml::from_str(text).expect("a file");
        add_sockets(&mut config);
        widen_sockets(&mut config);
        let Config { radius, ldap, https, peers, metrics, .. } = config;
        let (ldap, https) = (ldap.expect("LDAP").listen, https.expect("HTTPS").listen);
        let single = vec![https, peers.listen, metrics.listen];
        assert_eq!(
            format!("{:?}", [radius.listen, radius.accounting, ldap, single]),
            "[[0.0.0.0:1812, [::]:1812], [192.0.2.1:1813], [0.0.0.0:389, [::]:389], \
             [[::]:8443, [::]:7400, 127.0.0.1:7480]]"
        );
    }
}
