//! Applications that sign people in by OpenID Connect, and their secrets.

use std::sync::Arc;

use data_encoding::BASE32_NOPAD;
use watchword_admin_kit::access::check_supplied_secret;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{
    ClientProtocol, ClientView, OidcClientChange, OidcClientView, REFRESH_REPEAT_SECONDS_DEFAULT,
};
use watchword_base::clock::{self, rfc3339};
use watchword_core::client::{OidcClient, OidcSecret, PreviousOidcSecret, WebClient, WebProtocol};
use watchword_core::sha256::sha256;
use watchword_core::state::State;
use watchword_core::web::TokenDigest;

use super::address::{called_address, return_address};
use super::{changed_address, changed_list, changed_text, mapping, texts};
use crate::client::invalid;

/// The secret that an application gets if `change` gives it one. Empty for other protocols.
///
/// It has 200 bits, as 40 letters and digits: applications disagree on how to encode any other character.
pub(crate) fn draw_oidc_secret(caller: &Caller, change: Option<&ClientProtocol>) -> Result<String> {
    match change {
        Some(ClientProtocol::Oidc(OidcClientChange { secret: Some(supplied), .. })) => {
            check_supplied_secret(supplied).map(|()| supplied.clone())
        }
        Some(ClientProtocol::Oidc(_)) => {
            Ok(BASE32_NOPAD.encode(&caller.draw::<25>()?).to_lowercase())
        }
        _ => Ok(String::new()),
    }
}

/// Shows `secret` in `shown`, if the application has got it.
pub(crate) fn with_drawn_secret(
    state: &State,
    mut shown: ClientView,
    secret: String,
) -> ClientView {
    let web = state.client_by_name(&shown.name).and_then(|(_, client)| client.web());
    if let Some(WebProtocol::Oidc(client)) = web.map(|web| &web.protocol)
        && client.secret.is_some_and(|held| held.digest == digest(&secret))
        && let Some(oidc) = &mut shown.oidc
    {
        oidc.secret = Some(secret);
    }
    shown
}

pub(super) fn added(
    state: &State,
    name: &str,
    change: &OidcClientChange,
    secret: &str,
) -> Result<OidcClient> {
    let blank = OidcClient {
        client_id: name.into(),
        has_full_claims: true,
        refresh_repeat_seconds: REFRESH_REPEAT_SECONDS_DEFAULT,
        ..OidcClient::default()
    };
    let public = change.public.or(Some(false));
    changed(state, &blank, &OidcClientChange { public, ..change.clone() }, secret)
}

pub(super) fn changed(
    state: &State,
    old: &OidcClient,
    change: &OidcClientChange,
    secret: &str,
) -> Result<OidcClient> {
    let addresses = |name: &'static str, typed: &Option<Vec<String>>, old: &[Arc<str>]| {
        changed_list(typed, old, |uri| return_address(name, uri))
    };
    Ok(OidcClient {
        client_id: changed_text(&change.client_id, &old.client_id),
        secret: changed_secret(state, old.secret, change, secret)?,
        redirect_uris: addresses("redirect_uris", &change.redirect_uris, &old.redirect_uris)?,
        logout_uris: addresses("logout_uris", &change.logout_uris, &old.logout_uris)?,
        default_scopes: changed_list(&change.default_scopes, &old.default_scopes, scope)?,
        offline_ms: change.offline_seconds.map_or(old.offline_ms, |it| it.saturating_mul(1000)),
        has_full_claims: change.full_claims.unwrap_or(old.has_full_claims),
        attributes: mapping::changed(&change.attributes, &old.attributes)?,
        audience: changed_text(&change.audience, &old.audience),
        access_token_seconds: change
            .access_token_seconds
            .map_or(old.access_token_seconds, lifetime),
        id_token_seconds: change.id_token_seconds.map_or(old.id_token_seconds, lifetime),
        refresh_repeat_seconds: change.refresh_repeat_seconds.unwrap_or(old.refresh_repeat_seconds),
        backchannel_logout_uri: changed_address(
            &change.backchannel_logout_uri,
            &old.backchannel_logout_uri,
            |uri| called_address("backchannel_logout_uri", uri),
        )?,
    })
}

/// The default is not stored, so that a view can be sent back before the upgrade is finished.
fn lifetime(seconds: u32) -> Option<u32> {
    (seconds != OidcClient::TOKEN_SECONDS).then_some(seconds)
}

fn changed_secret(
    state: &State,
    old: Option<OidcSecret>,
    change: &OidcClientChange,
    secret: &str,
) -> Result<Option<OidcSecret>> {
    let overlap_ms = change.keep_old_secret_seconds.saturating_mul(1000);
    if change.new_secret && change.secret.is_some() {
        return invalid("either supply a client secret or generate one, but not both");
    }
    let is_supplied = change.secret.is_some() && old.is_none_or(|old| old.digest != digest(secret));
    let is_new = change.new_secret || is_supplied;
    if overlap_ms > 0 && !is_new {
        return invalid("the previous secret can be kept only when a new secret is generated");
    }
    match (change.public.unwrap_or(old.is_none()), is_new) {
        (true, true) => invalid(
            "a public client has no client secret; if the application can store one, make it a \
             confidential client",
        ),
        (true, false) => Ok(None),
        (false, false) if old.is_some() => Ok(old),
        (false, _) => {
            let until = clock::now().max(state.time()).plus_ms(overlap_ms);
            let previous = old.filter(|_| overlap_ms > 0);
            let previous = previous.map(|old| PreviousOidcSecret { digest: old.digest, until });
            let number = old.map_or(1, |old| old.number.wrapping_add(1));
            Ok(Some(OidcSecret { digest: digest(secret), number, previous }))
        }
    }
}

fn digest(secret: &str) -> TokenDigest {
    sha256(secret)
}

fn scope(typed: &str) -> Result<Arc<str>> {
    match OidcClient::SCOPES.contains(&typed) {
        true => Ok(typed.into()),
        false => Err(AdminError::field(
            "default_scopes",
            format!(
                "invalid default scope {typed:?}; valid values: {}",
                OidcClient::SCOPES.join(", ")
            ),
        )),
    }
}

pub(super) fn view(
    state: &State,
    web: &WebClient,
    client: &OidcClient,
    shown: ClientView,
) -> ClientView {
    let oidc = OidcClientView {
        client_id: client.client_id.to_string(),
        redirect_uris: texts(&client.redirect_uris),
        logout_uris: texts(&client.logout_uris),
        default_scopes: texts(&client.default_scopes),
        offline_seconds: client.offline_ms / 1000,
        public: client.secret.is_none(),
        secret: None,
        full_claims: client.has_full_claims,
        attributes: texts(&client.attributes),
        group_filter: texts(&web.group_filter),
        audience: client.audience.to_string(),
        access_token_seconds: client.access_token_seconds.unwrap_or(OidcClient::TOKEN_SECONDS),
        id_token_seconds: client.id_token_seconds.unwrap_or(OidcClient::TOKEN_SECONDS),
        refresh_repeat_seconds: client.refresh_repeat_seconds,
        backchannel_logout_uri: client.backchannel_logout_uri.to_string(),
        phishing_resistant_signal: web.signals_phishing_resistance,
    };
    let until = client.secret.and_then(|secret| secret.previous).map(|old| old.until);
    let until = until.filter(|until| *until > clock::now().max(state.time()));
    let known_by = vec![oidc.client_id.clone()];
    ClientView { known_by, old_secret_until: until.map(rfc3339), oidc: Some(oidc), ..shown }
}
