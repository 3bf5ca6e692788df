//! Web applications: what the four protocols share. Each has a file with its defaults, its checks and
//! its view.

mod address;
mod entra;
pub(crate) mod mapping;
pub(crate) mod oidc;
mod proxy;
pub(crate) mod requested_attribute;
pub mod saml;
pub(crate) mod setup;

use std::sync::Arc;

use url::Url;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{
    ClientProtocol, ClientView, ENTRA_SECOND_FACTOR_SECONDS, PolicyChange, WHOLE_SESSION_SECONDS,
};
use watchword_core::client::{ProxyClient, WebClient, WebProtocol};
use watchword_core::command::ClientFields;
use watchword_core::limits::WEB_LIST_MAX;
use watchword_core::state::State;

use super::invalid;

/// Refuses a cluster that cannot have web applications yet.
pub(super) fn check_cluster(state: &State) -> Result<()> {
    match state.settings().app_url().is_empty() {
        true => Err(AdminError::PublicUrlMissing),
        false => Ok(()),
    }
}

/// Returns `old`, or a new application called `name`, with these changes. It gets `secret` if it needs a
/// new one.
pub(super) fn changed(
    state: &State,
    name: &str,
    old: Option<&WebClient>,
    change: &ClientProtocol,
    secret: &str,
) -> Result<WebClient> {
    let protocol = match (change, old.map(|old| &old.protocol)) {
        (ClientProtocol::Oidc(change), None) => {
            WebProtocol::Oidc(oidc::added(state, name, change, secret)?)
        }
        (ClientProtocol::Oidc(change), Some(WebProtocol::Oidc(old))) => {
            WebProtocol::Oidc(oidc::changed(state, old, change, secret)?)
        }
        (ClientProtocol::Entra(change), None) => WebProtocol::Entra(entra::added(name, change)?),
        (ClientProtocol::Entra(change), Some(WebProtocol::Entra(old))) => {
            WebProtocol::Entra(entra::changed(old, change)?)
        }
        (ClientProtocol::Saml(change), None) => WebProtocol::Saml(saml::added(state, change)?),
        (ClientProtocol::Saml(change), Some(WebProtocol::Saml(old))) => {
            WebProtocol::Saml(saml::changed(state, old, change)?)
        }
        (ClientProtocol::ForwardAuth(change), None) => {
            WebProtocol::Proxy(proxy::changed(&ProxyClient::default(), change)?)
        }
        (ClientProtocol::ForwardAuth(change), Some(WebProtocol::Proxy(old))) => {
            WebProtocol::Proxy(proxy::changed(old, change)?)
        }
        // The callers have compared the kinds.
        _ => return Err(AdminError::UnexpectedResult),
    };
    // Entra asks when its own rules want a second factor now.
    let is_entra = matches!(protocol, WebProtocol::Entra(_));
    let web = match old {
        Some(old) => WebClient { protocol, ..old.clone() },
        None => WebClient {
            second_factor_ms: is_entra.then_some(ENTRA_SECOND_FACTOR_SECONDS * 1000),
            ..WebClient::new(protocol)
        },
    };
    mapping::with_shared_fields(web, change)
}

/// Applies the part of a policy that only web applications have.
pub(super) fn with_changed_policy(
    change: &PolicyChange,
    fields: ClientFields,
) -> Result<ClientFields> {
    let limit = |seconds: u64| (seconds < WHOLE_SESSION_SECONDS).then(|| seconds * 1000);
    match fields {
        ClientFields::Web(web) => Ok(ClientFields::Web(WebClient {
            groups: changed_list(&change.groups, &web.groups, |group| Ok(group.into()))?,
            second_factor_ms: change.second_factor_seconds.map_or(web.second_factor_ms, limit),
            launch_url: changed_address(&change.launch_url, &web.launch_url, launch_url)?,
            ..web
        })),
        _ if change.second_factor_seconds.and_then(limit).is_some() => {
            invalid("the MFA reauthentication interval applies only to web applications")
        }
        _ if change.launch_url.as_ref().is_some_and(|url| !url.is_empty()) => {
            Err(AdminError::field("launch_url", "a launch URL applies only to web applications"))
        }
        other => Ok(other),
    }
}

fn launch_url(typed: &str) -> Result<Arc<str>> {
    let url = Url::parse(typed).ok().filter(|url| {
        matches!(url.scheme(), "https" | "http")
            && url.username().is_empty()
            && url.password().is_none()
    });
    let reason =
        "enter a launch URL such as https://wiki.example.org/, without a username or password";
    Ok(url.ok_or_else(|| AdminError::field("launch_url", reason))?.as_str().into())
}

/// The items that were `typed`, each once and without empty ones. `old` if there is no such list.
fn changed_list<T: Clone + PartialEq>(
    typed: &Option<Vec<String>>,
    old: &[T],
    parse: impl Fn(&str) -> Result<T>,
) -> Result<Arc<[T]>> {
    let Some(typed) = typed else { return Ok(old.into()) };
    let mut items = Vec::new();
    for text in typed.iter().map(|text| text.trim()).filter(|text| !text.is_empty()) {
        let item = parse(text)?;
        // The state refuses a longer list, so nothing in it needs to be compared.
        if items.len() > WEB_LIST_MAX || !items.contains(&item) {
            items.push(item);
        }
    }
    Ok(items.into())
}

fn changed_text(typed: &Option<String>, old: &Arc<str>) -> Arc<str> {
    typed.as_ref().map_or_else(|| old.clone(), |text| text.trim().into())
}

/// The same for an address, which `check` sees unless it is empty.
fn changed_address(
    typed: &Option<String>,
    old: &Arc<str>,
    check: impl Fn(&str) -> Result<Arc<str>>,
) -> Result<Arc<str>> {
    match typed.as_deref().map(str::trim) {
        None => Ok(old.clone()),
        Some("") => Ok(Arc::default()),
        Some(address) => check(address),
    }
}

fn texts(list: &[impl ToString]) -> Vec<String> {
    list.iter().map(ToString::to_string).collect()
}

pub(super) fn view(state: &State, web: &WebClient, shown: ClientView) -> ClientView {
    let second_factor_seconds = web.second_factor_ms.map(|ms| ms / 1000);
    let launch_url = (!web.launch_url.is_empty()).then(|| web.launch_url.to_string());
    let shown =
        ClientView { groups: texts(&web.groups), second_factor_seconds, launch_url, ..shown };
    match &web.protocol {
        WebProtocol::Oidc(client) => oidc::view(state, web, client, shown),
        WebProtocol::Entra(client) => entra::view(client, shown),
        WebProtocol::Saml(client) => saml::view(web, client, shown),
        WebProtocol::Proxy(client) => proxy::view(web, client, shown),
    }
}
