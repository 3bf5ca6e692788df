//! Directories that are asked by LDAP.

use std::net::Ipv4Addr;
use std::sync::Arc;

use watchword_admin_kit::address::host_and_port;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::LdapEdit;
use watchword_core::directory::{Bind, Ldap, LdapServer, Search, Security, Trust};
use watchword_core::id::DirectoryId;
use watchword_keys::Owner;
use watchword_keys::tls::changed_trust;

use super::TIMEOUT_MS;

/// The values before anything is set.
pub(super) fn none() -> Ldap {
    Ldap {
        servers: [].into(),
        trust: Trust::System,
        bind: Bind::Template("".into()),
        timeout_ms: TIMEOUT_MS,
        domain: "".into(),
        preset: None,
    }
}

/// `old` with the changes in `edit`.
pub(super) fn changed_ldap(
    caller: &Caller,
    id: DirectoryId,
    old: &Ldap,
    edit: &LdapEdit,
) -> Result<Ldap> {
    let was_unprotected = old.servers.iter().any(|server| server.security == Security::None);
    let unprotected = edit.unprotected.unwrap_or(was_unprotected);
    let servers: Arc<[LdapServer]> = match &edit.servers {
        Some(urls) => {
            urls.iter().map(|url| parse_server(url, unprotected)).collect::<Result<_, _>>()?
        }
        None => old.servers.iter().map(|server| protected(server, unprotected)).collect(),
    };
    let domain = match &edit.domain {
        Some(domain) => parse_domain(domain)?,
        // Otherwise DNS would overrule the new list.
        None if edit.servers.is_some() && servers != old.servers => "".into(),
        None => old.domain.clone(),
    };
    Ok(Ldap {
        servers,
        domain,
        trust: changed_trust(
            &old.trust,
            edit.authorities.as_deref(),
            edit.fingerprints.as_deref(),
        )?,
        bind: changed_bind(caller, id, &old.bind, edit)?,
        timeout_ms: edit.timeout_ms.unwrap_or(old.timeout_ms),
        preset: old.preset,
    })
}

fn changed_bind(caller: &Caller, id: DirectoryId, old: &Bind, edit: &LdapEdit) -> Result<Bind> {
    let searches = edit.base.is_some() || edit.filter.is_some() || edit.account.is_some();
    if let Some(template) = &edit.template {
        if searches || edit.password.is_some() {
            let both = "specify either a bind template or search settings, but not both";
            return Err(AdminError::invalid(both));
        }
        return Ok(Bind::Template(template.as_str().into()));
    }
    let old = match old {
        Bind::Search(search) => Some(search),
        Bind::Template(_) if searches => None,
        Bind::Template(none) if none.is_empty() => {
            return Err(AdminError::invalid(
                "specify either a bind template, or a base DN and a user filter",
            ));
        }
        kept @ Bind::Template(_) => return Ok(kept.clone()),
    };
    let text = |new: &Option<String>, old: Option<&Arc<str>>| {
        new.as_deref().map(Arc::from).or_else(|| old.cloned()).unwrap_or_default()
    };
    let account = match (edit.account.as_deref(), old.and_then(|old| old.account.as_ref())) {
        (Some(""), _) | (None, None) => None,
        (Some(name), old) => Some((Arc::from(name), old.map(|(_, password)| password.clone()))),
        (None, Some((name, password))) => Some((name.clone(), Some(password.clone()))),
    };
    let account = match (account, &edit.password) {
        (None, None) => None,
        (None, Some(_)) => {
            return Err(AdminError::field(
                "account",
                "a service account is required when a password is specified",
            ));
        }
        // A new seal would count as a new password, which is tested at the servers.
        (Some((name, Some(held))), Some(password))
            if caller
                .keys
                .open(Owner::DirectorySecret(id), &held)
                .is_ok_and(|it| it.as_slice() == password.as_bytes()) =>
        {
            Some((name, held))
        }
        (Some((name, _)), Some(password)) => {
            Some((name, caller.keys.seal(Owner::DirectorySecret(id), password.as_bytes())?))
        }
        (Some((name, Some(kept))), None) => Some((name, kept)),
        (Some(_), None) => {
            let missing = "the service account password is required";
            return Err(AdminError::field("password", missing));
        }
    };
    Ok(Bind::Search(Search {
        base: text(&edit.base, old.map(|old| &old.base)),
        filter: bracketed(&text(&edit.filter, old.map(|old| &old.filter))),
        account,
    }))
}

/// Reads the name of a domain in DNS. It may be empty.
pub(super) fn parse_domain(typed: &str) -> Result<Arc<str>> {
    let domain = typed.trim().trim_end_matches('.').to_ascii_lowercase();
    let is_label = |label: &str| {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_');
        (1..=63).contains(&label.len()) && label.chars().all(is_allowed)
    };
    let is_name = domain.len() <= 253 && domain.split('.').all(is_label);
    if domain.is_empty() || (is_name && domain.parse::<Ipv4Addr>().is_err()) {
        return Ok(domain.into());
    }
    Err(AdminError::field(
        "domain",
        format!(
            "invalid domain name {typed:?}; enter a name such as corp.example.org, or enter an \
             IP address or URL as a server instead"
        ),
    ))
}

/// Puts brackets around a filter, as RFC 4515 section 3 demands. Servers are asked in a form that
/// needs none, so people leave them out.
fn bracketed(filter: &str) -> Arc<str> {
    match filter.trim() {
        filter if filter.is_empty() || filter.starts_with('(') => filter.into(),
        filter => format!("({filter})").into(),
    }
}

/// `ldaps://HOST[:PORT]` or `ldap://HOST[:PORT]`; an IPv6 address in brackets.
pub(super) fn parse_server(url: &str, unprotected: bool) -> Result<LdapServer> {
    let malformed = || {
        AdminError::field(
            "servers",
            format!("invalid server URL {url:?}; use ldaps://HOST[:PORT] or ldap://HOST[:PORT]"),
        )
    };
    let (scheme, rest) = url.trim().split_once("://").ok_or_else(malformed)?;
    let (security, standard) = match (scheme.to_ascii_lowercase().as_str(), unprotected) {
        ("ldaps", _) => (Security::Tls, 636),
        ("ldap", false) => (Security::StartTls, 389),
        ("ldap", true) => (Security::None, 389),
        _ => return Err(malformed()),
    };
    let (host, port) = host_and_port(rest, standard).ok_or_else(malformed)?;
    Ok(LdapServer { host: host.into(), port, security })
}

/// Returns the same server, after the meaning of `ldap://` may have changed.
fn protected(server: &LdapServer, unprotected: bool) -> LdapServer {
    let security = match (server.security, unprotected) {
        (Security::Tls, _) => Security::Tls,
        (_, true) => Security::None,
        (_, false) => Security::StartTls,
    };
    LdapServer { security, ..server.clone() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_has_brackets_even_if_nobody_has_typed_them() {
        for (typed, kept) in [
            ("uid={user}", "(uid={user})"),
            (" (uid={user}) ", "(uid={user})"),
            ("&(objectClass=person)(uid={user})", "(&(objectClass=person)(uid={user}))"),
            ("", ""),
        ] {
            assert_eq!(&*bracketed(typed), kept);
        }
    }

    #[test]
    fn a_domain_is_a_name_and_no_address() {
        assert_eq!(parse_domain(" Corp.Example.ORG. ").ok().as_deref(), Some("corp.example.org"));
        for wrong in ["ldaps://corp.test", "192.0.2.7", "dc=corp,dc=test", "jo@corp.test", "a..b"] {
            assert!(parse_domain(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn servers_are_read_as_they_are_written() {
        let read = |url| parse_server(url, false).map(|server| server.to_string()).ok();
        assert_eq!(read("ldaps://dc1.lab.test").as_deref(), Some("ldaps://dc1.lab.test:636"));
        assert_eq!(read("LDAP://dc1:3389/").as_deref(), Some("ldap://dc1:3389"));
        assert_eq!(read("ldaps://[2001:db8::1]").as_deref(), Some("ldaps://[2001:db8::1]:636"));
        for url in
            ["dc1", "http://dc1", "ldap://", "ldap://a:0", "ldap://a:b", "ldap://[a]", "ldap://a/b"]
        {
            assert_eq!(read(url), None, "{url}");
        }
        assert_eq!(
            parse_server("ldap://a", true).map(|server| server.security).ok(),
            Some(Security::None)
        );
    }
}
