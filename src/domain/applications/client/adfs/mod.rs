//! AD FS farms: their settings, and what an administrator must know to attach one.

mod adapter;
mod zip;

use std::sync::Arc;

use url::Url;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, AdfsClientChange, AdfsClientView, Advice, ClientSetup, ClientView, Remedy,
    ReturnView, StatusView,
};
use watchword_base::compiled_here;
use watchword_core::client::AdfsClient;
use watchword_core::state::State;

use super::setup::value;
use crate::Applications;

#[compiled_here]
impl Handler<api::CheckReturnAddress> for Applications {
    async fn handle(&self, caller: &Caller, op: api::CheckReturnAddress) -> Result<ReturnView> {
        let state = caller.state().await?;
        let mut farms = state.clients().filter_map(|(_, client)| client.adfs());
        Ok(ReturnView { allowed: farms.any(|farm| farm.has_page(&op.query.url)) })
    }
}

/// Returns `old`, or a new farm, with these changes.
pub(super) fn changed(old: Option<&AdfsClient>, change: &AdfsClientChange) -> Result<AdfsClient> {
    let host = match (&change.federation_service, old) {
        (None, Some(old)) => old.host.clone(),
        (typed, _) => parse_host(typed.as_deref().unwrap_or_default())?,
    };
    let is_after_password =
        change.after_password.unwrap_or(old.is_some_and(|old| old.is_after_password));
    Ok(AdfsClient { host, is_after_password })
}

/// The host in the name of a federation service, or in any address at it. The service's identifier
/// begins with `http://`, although its pages never do.
fn parse_host(typed: &str) -> Result<Arc<str>> {
    let rest = typed.trim().split_once("://").map_or(typed.trim(), |(_, rest)| rest);
    let url = Url::parse(&format!("https://{rest}")).ok();
    let is_plain = |one: char| one.is_ascii_alphanumeric() || "-_.:[]".contains(one);
    match url.as_ref().map(Url::authority).filter(|host| host.chars().all(is_plain)) {
        Some(host) => Ok(host.into()),
        None => Err(AdminError::field(
            "federation_service",
            format!(
                "invalid Federation Service name {typed:?}; enter the HostName value from \
                 Get-AdfsProperties, such as fs.example.org"
            ),
        )),
    }
}

pub(super) fn view(farm: &AdfsClient, shown: ClientView) -> ClientView {
    let adfs = AdfsClientView {
        federation_service: farm.host.to_string(),
        after_password: farm.is_after_password,
    };
    ClientView { known_by: vec!["keys".to_owned()], adfs: Some(adfs), ..shown }
}

/// `nodes` are those that answer.
pub(super) fn setup(state: &State, nodes: &[StatusView]) -> ClientSetup {
    let urls = adapter::urls(state, nodes);
    let note = "Included in the ZIP file. Must be reachable from every AD FS server.";
    let values = urls.iter().map(|url| value("Node", url, note)).collect();
    let absent = state.nodes().full().filter(|(id, _)| nodes.iter().all(|it| it.node != *id));
    let mut warnings: Vec<_> = absent
        .map(|(id, _)| {
            format!(
                "node {id} is not responding and will not be included in the adapter \
                 configuration if you download the adapter now"
            )
        })
        .collect();
    if urls.is_empty() {
        warnings.push(adapter::NO_HTTPS.to_owned());
    }
    let no_url = state.settings().app_url().is_empty().then(|| {
        let text = "AD FS cannot redirect unenrolled users to the portal, because the public URL is not set";
        Advice::new(text, Remedy::edit_setting("app.url"))
    });
    ClientSetup::new(values, warnings.into_iter().map(Advice::from).chain(no_url))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_federation_service_is_named_in_any_way_that_ad_fs_shows_it() {
        for typed in [
            " FS.example.org ",
            "https://fs.example.org:443/adfs/ls/",
            "http://fs.example.org/adfs/services/trust",
        ] {
            assert_eq!(parse_host(typed).ok().as_deref(), Some("fs.example.org"), "{typed}");
        }
        assert_eq!(parse_host("fs.example.org:8443").ok().as_deref(), Some("fs.example.org:8443"));
        for typed in ["", "fs example", "jo@fs.example.org", "*.example.org", "https://"] {
            assert!(parse_host(typed).is_err(), "{typed}");
        }
    }
}
