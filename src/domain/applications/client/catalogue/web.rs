//! The entries for web applications: from a host's name to its addresses, and back.

use serde_json::Value;
use url::Url;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{CatalogueSpec, ClientProtocol, ClientType, SSO_PATH, quoted, sso_url};
use watchword_core::client::{Client, WebProtocol};
use watchword_core::state::State;

use super::entry::Entry;
use super::with_defaults;

/// What a new application of this entry has: the entry's settings, and the addresses of the entry or
/// else of `spec`.
pub(super) fn protocol(entry: &Entry, spec: &CatalogueSpec) -> Result<ClientProtocol> {
    let Some(preset) = entry.protocol.clone().filter(|_| entry.sets_urls()) else {
        return from_spec(entry, spec);
    };
    match (&entry.host, &spec.protocol) {
        (Some(_), None) => at_host(preset, entry, spec),
        (None, None) => Ok(preset),
        (host, Some(_)) => {
            let how = if host.is_some() { "derived from its hostname" } else { "fixed" };
            let reason =
                format!("this application's URLs are {how}; you can edit them after you add it");
            Err(AdminError::field("protocol", reason))
        }
    }
}

/// The launch URL that the entry knows. An invalid host is left to [`protocol`], which says what is wrong.
pub(super) fn launch_url(entry: &Entry, spec: &CatalogueSpec) -> Option<String> {
    let preset = entry.launch_url.as_deref()?;
    let Some(path) = preset.strip_prefix("{origin}") else { return Some(preset.to_owned()) };
    let (origin, _) = origins(spec.host.as_deref()?).ok()?;
    Some(origin + path)
}

/// What `spec` says, and the entry's settings for the rest.
fn from_spec(entry: &Entry, spec: &CatalogueSpec) -> Result<ClientProtocol> {
    let given = spec.protocol.as_ref().filter(|given| given.kind() == entry.kind);
    match (given, &entry.protocol) {
        (Some(ClientProtocol::Saml(given)), Some(ClientProtocol::Saml(preset))) => {
            with_defaults(given, preset).map(ClientProtocol::Saml)
        }
        (Some(ClientProtocol::Oidc(given)), Some(ClientProtocol::Oidc(preset))) => {
            with_defaults(given, preset).map(ClientProtocol::Oidc)
        }
        (Some(given), _) => Ok(given.clone()),
        (None, _) => {
            let reason = format!("catalogue entry {} requires {}", entry.id, needs_of(entry));
            Err(AdminError::field("protocol", reason))
        }
    }
}

/// `protocol`, with its addresses at the host in `spec`.
fn at_host(
    mut protocol: ClientProtocol,
    entry: &Entry,
    spec: &CatalogueSpec,
) -> Result<ClientProtocol> {
    let (origin, origin_with_port) = origins(spec.host.as_deref().unwrap_or_default())?;
    let profile = spec.profile.as_deref().unwrap_or_default().trim();
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    if entry.profile.is_some() && (profile.is_empty() || !profile.bytes().all(is_plain)) {
        let reason = "enter the connection profile name, using only letters, digits, hyphens and underscores";
        return Err(AdminError::field("profile", reason));
    }
    let addresses: Vec<&mut String> = match &mut protocol {
        ClientProtocol::Oidc(oidc) => {
            let lists = oidc.redirect_uris.iter_mut().chain(&mut oidc.logout_uris);
            lists.flatten().chain(&mut oidc.backchannel_logout_uri).collect()
        }
        ClientProtocol::Saml(saml) => {
            saml.consumer_urls.iter_mut().flatten().chain(&mut saml.entity_id).collect()
        }
        ClientProtocol::ForwardAuth(proxy) => proxy.sites.iter_mut().flatten().collect(),
        _ => Vec::new(),
    };
    for address in addresses {
        let filled = address.replace("{origin_with_port}", &origin_with_port);
        *address = filled.replace("{origin}", &origin).replace("{profile}", profile);
    }
    Ok(protocol)
}

/// The placeholders in the steps for `client`, each with its value.
pub(super) fn placeholders(state: &State, client: &Client) -> Vec<(&'static str, String)> {
    let Some(web) = client.web() else { return Vec::new() };
    let sso = sso_url(&state.settings().app_url());
    let mut all = vec![("{sso}", sso.unwrap_or_else(|| format!("PUBLIC_ADDRESS{SSO_PATH}")))];
    match &web.protocol {
        WebProtocol::Oidc(oidc) => all.extend([
            ("{origin}", origin_of(oidc.redirect_uris.first().map_or("", |first| &**first))),
            ("{client_id}", quoted(&oidc.client_id)),
            ("{client_id_string}", Value::from(&*oidc.client_id).to_string()),
        ]),
        WebProtocol::Saml(saml) => {
            let consumer = saml.consumers.first().map_or("", |first| &*first.url);
            let profile = saml.entity_id.rsplit('/').next().unwrap_or_default();
            all.extend([
                ("{entity_id}", saml.entity_id.to_string()),
                ("{consumer_url}", consumer.to_owned()),
                ("{origin}", origin_of(consumer)),
                ("{profile}", profile.to_owned()),
            ]);
        }
        WebProtocol::Proxy(proxy) => {
            all.extend(proxy.origins.first().map(|first| ("{origin}", first.to_string())));
        }
        WebProtocol::Entra(_) => {}
    }
    all
}

fn origin_of(address: &str) -> String {
    Url::parse(address).map(|url| url.origin().ascii_serialization()).unwrap_or_default()
}

fn needs_of(entry: &Entry) -> &'static str {
    match entry.kind {
        ClientType::Saml => "the application's metadata",
        ClientType::Entra => "an app ID and a tenant ID",
        _ => "a redirect URI",
    }
}

/// The origin of a host as browsers write it, and the same with its port even if that is the usual one.
/// People may also paste the address of its first page.
fn origins(host: &str) -> Result<(String, String)> {
    let host = host.trim();
    let url = if host.contains("://") { host.to_owned() } else { format!("https://{host}") };
    let read = || {
        let url = Url::parse(&url).ok()?;
        let (scheme, name, port) = (url.scheme(), url.host_str()?, url.port_or_known_default()?);
        let origin = url.origin().ascii_serialization();
        // The name gets into lines that somebody pastes into a command line.
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.:[]".contains(&byte);
        let is_bare = url.as_str().strip_suffix('/') == Some(origin.as_str());
        (is_bare && scheme.starts_with("http") && name.bytes().all(is_plain))
            .then(|| (origin, format!("{scheme}://{name}:{port}")))
    };
    read().ok_or_else(|| match host {
        "" => AdminError::field("host", "enter the hostname, such as vpn.example.org"),
        _ => AdminError::field(
            "host",
            format!("invalid hostname {host:?}; enter a name such as vpn.example.org"),
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_may_have_a_port_or_be_pasted_from_a_browser() {
        for (typed, origin, with_port) in [
            (" VPN.example.org ", "https://vpn.example.org", "https://vpn.example.org:443"),
            ("vpn.example.org:443", "https://vpn.example.org", "https://vpn.example.org:443"),
            ("192.0.2.1:1001", "https://192.0.2.1:1001", "https://192.0.2.1:1001"),
            ("http://localhost:3000/", "http://localhost:3000", "http://localhost:3000"),
        ] {
            assert_eq!(origins(typed).ok(), Some((origin.to_owned(), with_port.to_owned())));
        }
        for typed in
            ["", "a b", "a/b", "a?b", "jo@a", "a:b", "ftp://a", "a\"b", "a$(b)", "{origin}"]
        {
            assert!(origins(typed).is_err(), "{typed}");
        }
    }
}
