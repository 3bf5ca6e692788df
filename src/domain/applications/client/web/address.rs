//! The addresses of web applications, as administrators type them.

use std::sync::Arc;

use url::{Host, Url};
use watchword_admin_kit::{AdminError, Result};
use watchword_delivery::HttpUrl;

/// Checks an address to which browsers return, for the field `name`. It stays as it was typed, because
/// requests must repeat it letter for letter.
pub(super) fn return_address(name: &'static str, typed: &str) -> Result<Arc<str>> {
    let refuse = |why: &str| Err(AdminError::field(name, format!("{typed:?} {why}")));
    let incomplete = "is not an absolute URL, such as https://app.example.org/callback";
    let Some(url) = Url::parse(typed).ok().filter(|url| !url.cannot_be_a_base()) else {
        return refuse(incomplete);
    };
    if typed.contains('*') {
        return refuse("contains a wildcard; enter each URL in full");
    }
    if !url.username().is_empty() || url.password().is_some() {
        return refuse("contains a username or password; remove the credentials from the URL");
    }
    match is_http(&url) && !typed.starts_with(&format!("{}://", url.scheme())) {
        true => refuse(incomplete),
        false => Ok(typed.into()),
    }
}

/// The same for an address that takes a form.
pub(super) fn form_address(name: &'static str, typed: &str) -> Result<Arc<str>> {
    match Url::parse(typed).is_ok_and(|url| is_http(&url)) {
        true => return_address(name, typed),
        false => Err(AdminError::field(name, format!("{typed:?} must start with https://"))),
    }
}

/// Checks an address that the nodes call, as that of a webhook is checked. It is stored and shown as it
/// is, so it must have no password.
pub(super) fn called_address(name: &'static str, typed: &str) -> Result<Arc<str>> {
    let url = HttpUrl::parse(typed).map_err(|error| AdminError::field(name, error.to_string()))?;
    if url.credentials.is_some() {
        return Err(AdminError::field(name, "the URL must not contain a username or password"));
    }
    form_address(name, typed)
}

/// The origin of a site behind a proxy.
pub(super) fn site(typed: &str) -> Result<Arc<str>> {
    origin("sites", typed)
}

/// An origin as browsers write it, for the field `name`. A bare host name stands for HTTPS.
pub(super) fn origin(name: &'static str, typed: &str) -> Result<Arc<str>> {
    let refuse = |why: &str| Err(AdminError::field(name, format!("{typed:?} {why}")));
    let whole = if typed.contains("://") { typed.to_owned() } else { format!("https://{typed}") };
    let Some(url) = Url::parse(&whole).ok().filter(is_http) else {
        return refuse("is not a valid URL, such as https://wiki.example.org");
    };
    if typed.contains('*') {
        return refuse("contains a wildcard; enter each URL in full");
    }
    let origin = url.origin().ascii_serialization();
    match url.as_str().trim_end_matches('/') == origin {
        true => Ok(origin.into()),
        false => refuse(&format!("must contain only a hostname and port; use {origin}")),
    }
}

/// Whether others on the network can read what browsers send to `address`.
pub(super) fn is_unencrypted(address: &str) -> bool {
    let is_loopback = |url: &Url| match url.host() {
        Some(Host::Domain(name)) => name == "localhost" || name.ends_with(".localhost"),
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    };
    Url::parse(address).is_ok_and(|url| url.scheme() == "http" && !is_loopback(&url))
}

/// Whether `url` has a name that the Internet's DNS can have.
pub(super) fn has_public_name(url: &Url) -> bool {
    const PRIVATE: [&str; 12] = [
        "localhost",
        "local",
        "localdomain",
        "internal",
        "intranet",
        "lan",
        "corp",
        "home",
        "arpa",
        "test",
        "example",
        "invalid",
    ];
    let ending = url.domain().and_then(|name| name.rsplit_once('.'));
    ending.is_some_and(|(_, ending)| !PRIVATE.contains(&ending))
}

fn is_http(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_site_is_stored_as_browsers_write_it_or_refused() {
        for (typed, stored) in [
            ("Wiki.Example.org", "https://wiki.example.org"),
            ("HTTPS://wiki.example.org:443/", "https://wiki.example.org"),
            ("wiki.example.org:8443", "https://wiki.example.org:8443"),
            ("http://bücher.example:80", "http://xn--bcher-kva.example"),
            ("https://[2001:DB8:0::1]", "https://[2001:db8::1]"),
        ] {
            assert_eq!(site(typed).ok().as_deref(), Some(stored));
        }
        for typed in ["*.example.org", "ftp://example.org", "jo@example.org", "example.org/wiki"] {
            assert!(site(typed).is_err(), "{typed}");
        }
    }

    #[test]
    fn an_address_to_return_to_stays_as_it_is_or_is_refused() {
        for typed in [
            "https://App.example.org:443",
            "https://app.example.org/callback?tenant=1",
            "http://127.0.0.1/callback",
            "org.example.app:/callback",
            "app://callback",
        ] {
            assert_eq!(return_address("", typed).ok().as_deref(), Some(typed));
        }
        for typed in [
            "/callback",
            "app.example.org:8443/callback",
            "https:/app.example.org",
            "https://app.example.org/*",
            "https://app.example.org@example.com/",
        ] {
            assert!(return_address("", typed).is_err(), "{typed}");
        }
        assert!(form_address("", "app://callback").is_err());
    }
}
