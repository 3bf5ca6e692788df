//! Checks that this node can find a node that wants to join, at the address that the new node
//! gives. The new node cannot check this itself: its own name often works only on its own host.
//! Such a node would work as one that can only connect outwards, but at most one of those votes.

use std::io;
use std::net::{IpAddr, UdpSocket};
use std::time::Duration;

use watchword_admin_kit::{AdminError, Result};

/// How long it may take to look a name up.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Looks up `address`, a host and a port. A node that has connected from `source` says that it is
/// its own.
///
/// # Errors
/// When there is no such host, or the name means this host, but the node is on another one.
pub(crate) async fn check(address: &str, source: IpAddr) -> Result<()> {
    let looked_up = tokio::time::timeout(TIMEOUT, tokio::net::lookup_host(address)).await;
    let found = looked_up.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
    let found = found.map(|found| found.map(|one| one.ip().to_canonical()).collect());
    flaw(found, is_own(source)).map_or(Ok(()), |flaw| {
        Err(AdminError::invalid(format!(
            "the other nodes cannot reach this node at {address} ({flaw}); set [peers] \
             advertise in the configuration file to a reachable host and port, then join again; \
             if this node cannot accept inbound connections, set [peers] outbound_only = true"
        )))
    })
}

/// Returns why the others cannot find a node. `found` are the addresses of its name; `is_local`
/// says whether it runs on this host.
fn flaw(found: io::Result<Vec<IpAddr>>, is_local: bool) -> Option<String> {
    let is_here_alone = |ip: &IpAddr| ip.is_loopback() || ip.is_unspecified();
    match found {
        Err(error) => Some(error.to_string()),
        Ok(found) if found.is_empty() => {
            Some("the hostname does not resolve to an IP address".to_owned())
        }
        Ok(found) if found.iter().all(is_here_alone) && !is_local => {
            Some("the hostname resolves to a loopback or unspecified address".to_owned())
        }
        Ok(_) => None,
    }
}

/// Whether this host has the address.
fn is_own(ip: IpAddr) -> bool {
    UdpSocket::bind((ip.to_canonical(), 0)).is_ok()
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    #[test]
    fn a_name_that_means_nothing_or_another_host_finds_no_node() {
        let [here, there] = [Ipv4Addr::new(127, 0, 1, 1), Ipv4Addr::new(192, 0, 2, 7)];
        let found = |ips: &[Ipv4Addr], is_local| {
            flaw(Ok(ips.iter().copied().map(IpAddr::from).collect()), is_local)
        };
        assert_eq!(found(&[there], false), None);
        assert_eq!(found(&[here, there], false), None);
        assert_eq!(found(&[here], true), None, "all run on one host");
        assert!(found(&[here], false).is_some_and(|flaw| flaw.contains("loopback")));
        assert!(found(&[Ipv4Addr::UNSPECIFIED], false).is_some());
        assert!(found(&[], false).is_some());
        assert!(flaw(Err(io::Error::other("no such name")), true).is_some());
    }

    #[tokio::test]
    async fn the_refusal_names_the_key_that_is_to_be_changed() {
        let refused = check("127.0.0.1", Ipv4Addr::LOCALHOST.into()).await;
        let refused = refused.expect_err("there is no port").to_string();
        assert!(refused.contains("[peers] advertise"), "{refused}");
        check("127.0.0.1:7400", Ipv4Addr::LOCALHOST.into()).await.expect("it is here");
    }
}
