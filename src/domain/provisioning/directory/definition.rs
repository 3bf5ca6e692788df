//! A directory as the request that would add it, without its secret.

use watchword_admin_kit::certificate::TrustFields;
use watchword_api::{DirectoryFields, LdapEdit, RadiusEdit, WinbindEdit};
use watchword_core::directory::{DirectoryKind, RadiusTransport, Security};

use super::{ldap, ldap_view, radius, winbind};

/// A directory of the same protocol before anything is set.
pub fn blank(kind: &DirectoryKind) -> DirectoryKind {
    match kind {
        DirectoryKind::Ldap(_) => DirectoryKind::Ldap(ldap::none()),
        DirectoryKind::Radius(_) => DirectoryKind::Radius(radius::none()),
        DirectoryKind::Winbind(_) => DirectoryKind::Winbind(winbind::none()),
    }
}

/// Every field of its protocol.
pub fn fields_of(kind: &DirectoryKind) -> DirectoryFields {
    match kind {
        DirectoryKind::Ldap(ldap) => {
            let (view, trust) = (ldap_view(ldap), TrustFields::of(&ldap.trust));
            DirectoryFields::Ldap(LdapEdit {
                servers: Some(ldap.servers.iter().map(ToString::to_string).collect()),
                domain: Some(ldap.domain.to_string()),
                unprotected: Some(view.security.contains(&Security::None)),
                authorities: trust.authorities,
                fingerprints: trust.fingerprints,
                account: view.base.as_ref().map(|_| view.account.unwrap_or_default()),
                template: view.template,
                base: view.base,
                filter: view.filter,
                password: None,
                timeout_ms: Some(ldap.timeout_ms),
            })
        }
        DirectoryKind::Radius(target) => {
            let TrustFields { authorities, fingerprints } = match &target.transport {
                RadiusTransport::Tls(trust) => TrustFields::of(trust),
                RadiusTransport::Udp(_) => TrustFields { authorities: None, fingerprints: None },
            };
            DirectoryFields::Radius(RadiusEdit {
                servers: Some(radius::server_texts(target)),
                secret: None,
                authorities,
                fingerprints,
                require_message_authenticator: Some(target.require_message_authenticator),
                probe: Some(target.probe),
                accounting_port: Some(target.accounting_port.unwrap_or(0)),
                timeout_ms: Some(target.timeout_ms),
            })
        }
        DirectoryKind::Winbind(winbind) => DirectoryFields::Winbind(WinbindEdit {
            domain: Some(winbind.domain.to_string()),
            program: Some(winbind.program.to_string()),
            helpers: Some(winbind.helpers),
            timeout_ms: Some(winbind.timeout_ms),
        }),
    }
}
