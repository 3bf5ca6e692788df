//! Decides whether an edit may keep a directory's stored secret.
//!
//! Nobody can read the secret back. So nobody who does not know it may have it sent to another
//! server, or over a weaker connection.

use watchword_admin_kit::{AdminError, Result};
use watchword_api::DirectoryFields;
use watchword_core::directory::{DirectoryKind, Ldap, LdapServer, RadiusServer, Security, Trust};

/// Refuses the `edit` that has made `new` of `old`, if it exposes a secret that it does not give.
pub(super) fn check(
    old: &DirectoryKind,
    new: &DirectoryKind,
    edit: &DirectoryFields,
) -> Result<()> {
    let (field, secret, given) = match edit {
        DirectoryFields::Ldap(edit) => ("password", "service account password", &edit.password),
        DirectoryFields::Radius(edit) => ("secret", "shared secret", &edit.secret),
        DirectoryFields::Winbind(_) => return Ok(()),
    };
    if given.is_some() || new.secret().is_none() {
        return Ok(());
    }
    let Some(change) = exposure(old, new) else { return Ok(()) };
    Err(AdminError::field(field, format!("enter the {secret} again to {change}")))
}

/// The change that would expose the secret, in words.
fn exposure(old: &DirectoryKind, new: &DirectoryKind) -> Option<String> {
    match (old, new) {
        (DirectoryKind::Ldap(old), DirectoryKind::Ldap(new)) => ldap_exposure(old, new),
        // One request is enough to guess a shared secret offline.
        (DirectoryKind::Radius(old), DirectoryKind::Radius(new)) => {
            let is_known = |server: &RadiusServer| {
                let mut known = old.servers.iter();
                known.any(|it| it.host.eq_ignore_ascii_case(&server.host) && it.port == server.port)
            };
            let added = new.servers.iter().find(|server| !is_known(server))?;
            Some(format!("use it with {added}"))
        }
        // An edit keeps the type, and winbind has no secret.
        _ => None,
    }
}

fn ldap_exposure(old: &Ldap, new: &Ldap) -> Option<String> {
    for server in new.servers.iter() {
        let is_same =
            |it: &&LdapServer| it.host.eq_ignore_ascii_case(&server.host) && it.port == server.port;
        let Some(known) = old.servers.iter().find(is_same) else {
            return Some(format!("use it with {server}"));
        };
        if is_clear(server) && !is_clear(known) {
            return Some(format!("send it to {server} without TLS"));
        }
    }
    if !new.domain.is_empty() {
        if new.domain != old.domain {
            return Some(format!("use it with the servers of {}", new.domain));
        }
        // Servers from DNS are protected like the first one in the list.
        if new.servers.first().is_some_and(is_clear) && !old.servers.first().is_some_and(is_clear) {
            return Some(format!("send it to the servers of {} without TLS", new.domain));
        }
    }
    adds_authority(&old.trust, &new.trust).then(|| "trust other certificate authorities".to_owned())
}

fn is_clear(server: &LdapServer) -> bool {
    server.security == Security::None
}

/// A fingerprint adds none. Certificates are renewed routinely, and sign-ins fail until somebody
/// trusts the new one, so that must not wait for the password.
fn adds_authority(old: &Trust, new: &Trust) -> bool {
    match (old, new) {
        (_, Trust::Fingerprints(_)) | (Trust::System, Trust::System) => false,
        (Trust::Authorities(old), Trust::Authorities(new)) => {
            new.iter().any(|authority| !old.contains(authority))
        }
        (_, Trust::System | Trust::Authorities(_)) => true,
    }
}
