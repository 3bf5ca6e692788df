//! Microsoft Entra, which asks for the second factor.

use std::sync::Arc;

use watchword_admin_kit::{AdminError, Result};
use watchword_api::{ClientView, ENTRA_CLOUDS, EntraClientChange, EntraClientView};
use watchword_core::client::EntraClient;
use watchword_core::directory::Trust;
use watchword_keys::tls::changed_trust;

use super::{address, changed_list, changed_text, texts};

pub(super) fn added(name: &str, change: &EntraClientChange) -> Result<EntraClient> {
    if change.app_id.as_deref().is_none_or(|id| id.trim().is_empty()) {
        let reason = "enter the application (client) ID of the Entra app registration";
        return Err(AdminError::field("app_id", reason));
    }
    let [(_, global), ..] = ENTRA_CLOUDS;
    let blank = EntraClient {
        client_id: name.into(),
        app_id: "".into(),
        tenants: [].into(),
        authority: global.into(),
        trust: Trust::System,
    };
    changed(&blank, change)
}

pub(super) fn changed(old: &EntraClient, change: &EntraClientChange) -> Result<EntraClient> {
    let authority = match &change.cloud {
        Some(cloud) => authority(cloud.trim())?,
        None => old.authority.clone(),
    };
    // An authority that was trusted for one cloud must not vouch for another.
    let trust = if authority == old.authority { &old.trust } else { &Trust::System };
    Ok(EntraClient {
        client_id: changed_text(&change.client_id, &old.client_id),
        app_id: guid(&changed_text(&change.app_id, &old.app_id)),
        tenants: changed_list(&change.tenants, &old.tenants, |tenant| Ok(guid(tenant)))?,
        authority,
        trust: changed_trust(trust, change.authorities.as_deref(), None)?,
    })
}

/// A GUID as Entra's tokens have it. Windows writes capitals and braces.
fn guid(typed: &str) -> Arc<str> {
    typed.trim_matches(['{', '}']).to_ascii_lowercase().into()
}

fn authority(cloud: &str) -> Result<Arc<str>> {
    match ENTRA_CLOUDS.iter().find(|(name, _)| name.eq_ignore_ascii_case(cloud)) {
        Some((_, url)) => Ok((*url).into()),
        None if cloud.starts_with("https://") => address::origin("cloud", cloud),
        None => {
            let known = ENTRA_CLOUDS.map(|(name, _)| name).join(", ");
            let reason = format!("unknown cloud {cloud:?}; use {known}, or an https:// URL");
            Err(AdminError::field("cloud", reason))
        }
    }
}

pub(super) fn view(client: &EntraClient, shown: ClientView) -> ClientView {
    let known = ENTRA_CLOUDS.into_iter().find(|(_, url)| *url == &*client.authority);
    let entra = EntraClientView {
        client_id: client.client_id.to_string(),
        app_id: client.app_id.to_string(),
        tenants: texts(&client.tenants),
        cloud: known.map_or(&*client.authority, |(name, _)| name).to_owned(),
        has_own_root: client.trust != Trust::System,
    };
    ClientView { known_by: vec![entra.client_id.clone()], entra: Some(entra), ..shown }
}
