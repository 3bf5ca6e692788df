//! Directories that are RADIUS servers.

use std::sync::Arc;

use watchword_admin_kit::address::host_and_port;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::RadiusEdit;
use watchword_core::client::Requirement;
use watchword_core::directory::{Probe, RadiusServer, RadiusTarget, RadiusTransport, Trust};
use watchword_core::id::DirectoryId;
use watchword_core::sealed::Sealed;
use watchword_keys::Owner;
use watchword_keys::tls::changed_trust;

use super::TIMEOUT_MS;

/// The port for authentication (RFC 2865 section 3).
const PORT: u16 = 1812;
/// The port for RADIUS over TLS (RFC 6614 section 2.1).
const RADSEC_PORT: u16 = 2083;
/// The beginning of the address of a server that is reached over TLS.
const SCHEME: &str = "radsec://";

/// The values before anything is set.
pub(super) fn none() -> RadiusTarget {
    RadiusTarget {
        servers: [].into(),
        transport: RadiusTransport::Udp(Sealed::new(&[])),
        require_message_authenticator: Requirement::Auto,
        probe: Probe::Status,
        accounting_port: None,
        timeout_ms: TIMEOUT_MS,
    }
}

/// `old` with the changes in `edit`.
pub(super) fn changed_target(
    caller: &Caller,
    id: DirectoryId,
    old: &RadiusTarget,
    edit: &RadiusEdit,
) -> Result<RadiusTarget> {
    let was_tls = matches!(old.transport, RadiusTransport::Tls(_));
    let (servers, is_tls) = match &edit.servers {
        Some(servers) => parse_servers(servers)?,
        None => (old.servers.clone(), was_tls),
    };
    let transport = match is_tls {
        true => RadiusTransport::Tls(changed_tls(&old.transport, edit)?),
        false => RadiusTransport::Udp(changed_secret(caller, id, &old.transport, edit)?),
    };
    Ok(RadiusTarget {
        servers,
        transport,
        require_message_authenticator: edit
            .require_message_authenticator
            .unwrap_or(old.require_message_authenticator),
        probe: edit.probe.unwrap_or(old.probe),
        accounting_port: match edit.accounting_port {
            Some(port) => Some(port).filter(|port| *port != 0),
            None => old.accounting_port,
        },
        timeout_ms: edit.timeout_ms.unwrap_or(old.timeout_ms),
    })
}

fn changed_secret(
    caller: &Caller,
    id: DirectoryId,
    old: &RadiusTransport,
    edit: &RadiusEdit,
) -> Result<Sealed> {
    if edit.authorities.is_some() || edit.fingerprints.is_some() {
        let text = "certificate settings apply only to RadSec servers (radsec://HOST)".to_owned();
        return Err(AdminError::invalid(text));
    }
    match (&edit.secret, old) {
        (Some(secret), _) if secret.is_empty() => {
            Err(AdminError::field("secret", "the shared secret cannot be empty"))
        }
        // A new seal would count as a new secret, and nodes would forget which servers sign.
        (Some(secret), RadiusTransport::Udp(held))
            if caller
                .keys
                .open(Owner::DirectorySecret(id), held)
                .is_ok_and(|it| it.as_slice() == secret.as_bytes()) =>
        {
            Ok(held.clone())
        }
        (Some(secret), _) => Ok(caller.keys.seal(Owner::DirectorySecret(id), secret.as_bytes())?),
        (None, RadiusTransport::Udp(secret)) if !secret.as_bytes().is_empty() => Ok(secret.clone()),
        (None, _) => {
            let text = "a shared secret is required for RADIUS servers".to_owned();
            Err(AdminError::field("secret", text))
        }
    }
}

fn changed_tls(old: &RadiusTransport, edit: &RadiusEdit) -> Result<Trust> {
    if edit.secret.is_some() {
        let text = "RadSec servers (radsec://HOST) do not use a shared secret".to_owned();
        return Err(AdminError::field("secret", text));
    }
    let old = match old {
        RadiusTransport::Tls(trust) => trust,
        RadiusTransport::Udp(_) => &Trust::System,
    };
    Ok(changed_trust(old, edit.authorities.as_deref(), edit.fingerprints.as_deref())?)
}

/// Servers, and whether they are reached over TLS.
fn parse_servers(texts: &[String]) -> Result<(Arc<[RadiusServer]>, bool)> {
    let servers = texts.iter().map(|text| parse_server(text)).collect::<Result<Vec<_>, _>>()?;
    let is_tls = servers.iter().any(|(_, is_tls)| *is_tls);
    if servers.iter().any(|(_, other)| *other != is_tls) {
        let text = "a directory cannot mix RadSec and UDP servers".to_owned();
        return Err(AdminError::field("servers", text));
    }
    Ok((servers.into_iter().map(|(server, _)| server).collect(), is_tls))
}

/// `HOST[:PORT]` or `radsec://HOST[:PORT]`, an IPv6 address in brackets, and whether it is the
/// latter.
fn parse_server(text: &str) -> Result<(RadiusServer, bool)> {
    let (rest, standard, is_tls) = match text.trim().strip_prefix(SCHEME) {
        Some(rest) => (rest, RADSEC_PORT, true),
        None => (text.trim(), PORT, false),
    };
    let (host, port) = host_and_port(rest, standard).ok_or_else(|| {
        AdminError::field(
            "servers",
            format!("invalid server {text:?}; use HOST[:PORT] or radsec://HOST[:PORT]"),
        )
    })?;
    Ok((RadiusServer { host: host.into(), port, signs: false }, is_tls))
}

/// The servers as they are written.
pub(super) fn server_texts(target: &RadiusTarget) -> Vec<String> {
    let scheme = match &target.transport {
        RadiusTransport::Udp(_) => "",
        RadiusTransport::Tls(_) => SCHEME,
    };
    target.servers.iter().map(|server| format!("{scheme}{server}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_are_read_as_they_are_written() {
        let read = |text| parse_server(text).map(|(server, _)| server.to_string()).ok();
        assert_eq!(read("nps1.example.org").as_deref(), Some("nps1.example.org:1812"));
        assert_eq!(read("192.0.2.1:1645").as_deref(), Some("192.0.2.1:1645"));
        assert_eq!(read("[2001:db8::1]").as_deref(), Some("[2001:db8::1]:1812"));
        assert_eq!(read("radsec://a.example.org").as_deref(), Some("a.example.org:2083"));
        let mixed = ["a", "radsec://b"].map(str::to_owned);
        assert!(parse_servers(&mixed).is_err());
        for text in ["", "a:0", "a:b", "udp://a", "a b", "2001:db8::1", "[a]"] {
            assert_eq!(read(text), None, "{text}");
        }
    }
}
