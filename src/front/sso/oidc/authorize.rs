//! Reads the request with which an application sends a browser here (OpenID Connect Core section
//! 3.1.2).

use axum::Extension;
use axum::body::Bytes;
use axum::extract::RawQuery;
use axum::response::Response;
use data_encoding::BASE64URL_NOPAD;
use serde_json::Value;
use watchword_auth::web::Demands;
use watchword_core::id::UserId;
use watchword_core::limits::TEXT_BYTES_MAX;
use watchword_core::web::claims::has_scope;
use watchword_sign_in::{Translation, Visitor};

use super::assurance::Level;
use super::claims::{scope_of, scopes_for};
use super::client::RelyingParty;
use super::id_token::Hint;
use super::refusal::{Refusal, check_single, issuer, required};
use super::request::{Grant, Request, ResponseMode, ReturnAddress};
use crate::parameters::Parameters;
use crate::reply::{bad_request, or_unavailable};
use crate::request::{Protocol, SignInRequest};
use crate::{Sso, flow};

/// Longest values, in bytes. With these, each request fits the cookies that keep it.
const STATE_BYTES_MAX: usize = 2_500;
const NONCE_BYTES_MAX: usize = 512;

pub(super) async fn by_link(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    RawQuery(query): RawQuery,
) -> Response {
    match read(&sso, &visitor, query.unwrap_or_default().as_bytes()).await {
        Ok(request) => flow::begin(&sso, &visitor, request).await,
        Err(refused) => *refused,
    }
}

pub(super) async fn by_form(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    body: Bytes,
) -> Response {
    match read(&sso, &visitor, &body).await {
        Ok(request) => flow::begin_posted(&sso, &visitor, request).await,
        Err(refused) => *refused,
    }
}

/// The request, or the answer that refuses it. That goes to the application only if its address is a
/// registered one.
async fn read(sso: &Sso, visitor: &Visitor, text: &[u8]) -> Result<SignInRequest, Box<Response>> {
    let sent = Parameters::parse(text);
    let party = required(&sent, "client_id").and_then(|id| RelyingParty::named(sso, id));
    let client = party.as_ref().ok().map(|party| party.id);
    let known = party.and_then(|party| Ok((return_address(&party, &sent)?, issuer(sso)?, party)));
    let (back, issuer, party) = match known {
        Ok(known) => known,
        Err(refusal) => {
            refusal.note(sso, client, visitor.sender());
            return Err(Box::new(bad_request(visitor).await));
        }
    };
    let refusal = match request(sso, visitor, &party, &sent, back.clone()) {
        Ok(request) => return Ok(request),
        Err(refusal) => refusal,
    };
    refusal.note(sso, client, visitor.sender());
    let answer = back.error(issuer, refusal.error, refusal.description()).send(visitor).await;
    Err(Box::new(or_unavailable(visitor, answer).await))
}

fn return_address(party: &RelyingParty, sent: &Parameters) -> Result<ReturnAddress, Refusal> {
    check_single(sent, &["client_id", "redirect_uri", "state"])?;
    let uri = required(sent, "redirect_uri")?;
    party.check_redirect_uri(uri)?;
    Ok(ReturnAddress {
        uri: uri.to_owned(),
        state: limited(sent, "state", STATE_BYTES_MAX)?,
        mode: response_mode(party, sent).unwrap_or(ResponseMode::Query),
    })
}

/// `None`: the application cannot have the one that it asks for. Only a script can read a fragment. An
/// application on a server would leave the code unused in the browser's address, where it might leak.
fn response_mode(party: &RelyingParty, sent: &Parameters) -> Option<ResponseMode> {
    match sent.get("response_mode") {
        None | Some("query") => Some(ResponseMode::Query),
        Some("fragment") if party.oidc.secret.is_none() => Some(ResponseMode::Fragment),
        Some("form_post") => Some(ResponseMode::FormPost),
        Some(_) => None,
    }
}

fn request(
    sso: &Sso,
    visitor: &Visitor,
    party: &RelyingParty,
    sent: &Parameters,
    back: ReturnAddress,
) -> Result<SignInRequest, Refusal> {
    check_flow(party, sent)?;
    party.check_resource(sent)?;
    let claims = wanted_claims(sent)?;
    let offered = Level::offered(party.signals_phishing_resistance);
    let (levels, is_level_essential) = wanted_levels(&offered, sent, &claims)?;
    let grant = grant(party, sent, &claims)?;
    let prompt = sent.get("prompt").unwrap_or_default();
    let has_prompt = |wanted: &str| prompt.split(' ').any(|one| one == wanted);
    let is_passive = has_prompt("none");
    if is_passive && prompt.trim() != "none" {
        return Err(Refusal::invalid_request(
            "request",
            "prompt=none cannot be combined with other values.",
        ));
    }
    let max_age = sent.get("max_age").map(str::parse::<u64>).transpose();
    let max_age = max_age
        .map_err(|_| Refusal::invalid_request("request", "max_age must be a number of seconds."))?;
    let demands = Demands {
        // The sign-in page is also where somebody chooses another account.
        is_fresh: has_prompt("login") || has_prompt("select_account") || max_age == Some(0),
        max_age_ms: max_age.filter(|seconds| *seconds > 0).map(|it| it.saturating_mul(1000)),
        needs_second: levels.first() >= Some(&Level::TwoFactors),
        user: wanted_user(sso, sent, &claims)?,
        ..Demands::default()
    };
    let username = sent.get("login_hint").filter(|name| name.len() <= TEXT_BYTES_MAX);
    let from = visitor.sender().to_string();
    Ok(SignInRequest {
        client: party.id,
        demands,
        is_passive,
        username: username.unwrap_or_default().to_owned(),
        language: sent.get("ui_locales").and_then(language),
        protocol: Protocol::Oidc(Request { back, grant, levels, is_level_essential, from }),
    })
}

/// Checks that the application asks for a code, in a way that we know.
fn check_flow(party: &RelyingParty, sent: &Parameters) -> Result<(), Refusal> {
    let how = ["response_type", "response_mode", "code_challenge", "code_challenge_method"];
    let what = ["scope", "nonce", "prompt", "max_age", "id_token_hint", "acr_values", "claims"];
    check_single(sent, &how).and(check_single(sent, &what))?;
    for (name, error) in
        [("request", "request_not_supported"), ("request_uri", "request_uri_not_supported")]
    {
        if sent.get(name).is_some() {
            let detail = "Request objects are not supported. Disable them in the application.";
            return Err(Refusal::new(error, "request_object", detail));
        }
    }
    if required(sent, "response_type")? != "code" {
        let detail = "Only the authorization code flow is supported. Set the application's response type \
             to code.";
        return Err(Refusal::new("unsupported_response_type", "response_type", detail));
    }
    if response_mode(party, sent).is_none() {
        let detail = "Set the application's response mode to query or form_post. A public client \
                      may also use fragment.";
        return Err(Refusal::invalid_request("response_mode", detail));
    }
    Ok(())
}

fn grant(party: &RelyingParty, sent: &Parameters, claims: &Value) -> Result<Grant, Refusal> {
    let asked = sent.get("scope").unwrap_or_default().split(' ');
    let default = party.oidc.default_scopes.iter().map(|scope| &**scope);
    let scope = scope_of(
        asked
            .chain(default)
            .chain(scopes_for(&party.oidc, claims.get("userinfo")))
            .filter(|scope| *scope != "offline_access" || party.oidc.offline_ms > 0),
    );
    if !has_scope(&scope, "openid") {
        let detail = "The openid scope is missing. Add it to the application's scopes.";
        return Err(Refusal::new("invalid_scope", "scope", detail));
    }
    Ok(Grant {
        scope,
        id_token_scope: scope_of(scopes_for(&party.oidc, claims.get("id_token"))),
        nonce: limited(sent, "nonce", NONCE_BYTES_MAX)?,
        challenge: challenge(party, sent)?,
    })
}

/// The digest of the code verifier (RFC 7636 section 4.3).
fn challenge(party: &RelyingParty, sent: &Parameters) -> Result<Option<[u8; 32]>, Refusal> {
    let invalid = |detail: &str| Refusal::invalid_request("pkce", detail);
    match (sent.get("code_challenge"), sent.get("code_challenge_method")) {
        (Some(challenge), Some("S256")) => {
            let digest = BASE64URL_NOPAD.decode(challenge.as_bytes()).ok();
            let digest = digest.and_then(|digest| <[u8; 32]>::try_from(digest).ok());
            digest
                .map(Some)
                .ok_or_else(|| invalid("code_challenge must be a base64url-encoded SHA-256 hash."))
        }
        (Some(_), _) => Err(invalid("Set the application's PKCE method to S256.")),
        (None, Some(_)) => {
            Err(invalid("The request specifies a PKCE method but no code_challenge."))
        }
        (None, None) if party.oidc.secret.is_some() => Ok(None),
        (None, None) => {
            Err(invalid("A public client must use PKCE. Enable PKCE with the S256 method."))
        }
    }
}

/// The parameter `claims` (section 5.5).
fn wanted_claims(sent: &Parameters) -> Result<Value, Refusal> {
    let claims = serde_json::from_str::<Value>(sent.get("claims").unwrap_or("{}")).ok();
    let invalid = || Refusal::invalid_request("request", "claims must be a JSON object.");
    claims.filter(Value::is_object).ok_or_else(invalid)
}

/// The values of `acr` that the application takes, its favourite first, and whether it takes no other
/// (section 5.5.1.1).
fn wanted_levels(
    offered: &[Level],
    sent: &Parameters,
    claims: &Value,
) -> Result<(Vec<Level>, bool), Refusal> {
    let member = |name: &str| claims.pointer("/id_token/acr")?.get(name);
    let listed = member("values").and_then(Value::as_array).into_iter().flatten();
    let mut names: Vec<_> = listed.chain(member("value")).filter_map(Value::as_str).collect();
    let is_essential = !names.is_empty() && member("essential") == Some(&Value::Bool(true));
    if names.is_empty() {
        names.extend(sent.get("acr_values").unwrap_or_default().split(' '));
    }
    let mut levels: Vec<_> = names.into_iter().filter_map(Level::named).collect();
    levels.retain(|level| offered.contains(level));
    levels.dedup();
    levels.truncate(Level::ALL.len());
    if is_essential && levels.is_empty() {
        let known = offered.iter().map(|level| level.name()).collect::<Vec<_>>().join(" or ");
        let detail =
            format!("The application requires an unsupported acr value. Set it to {known}.");
        return Err(Refusal::new("unmet_authentication_requirements", "acr", detail));
    }
    Ok((levels, is_essential))
}

/// The only user whom the application takes (section 3.1.2.2).
fn wanted_user(sso: &Sso, sent: &Parameters, claims: &Value) -> Result<Option<UserId>, Refusal> {
    let hint = sent.get("id_token_hint").map(|text| Hint::read(sso, text)).transpose()?;
    let hinted = hint.map(|hint| hint.user);
    let Some(subject) = claims.pointer("/id_token/sub/value") else { return Ok(hinted) };
    let named = subject.as_str().and_then(|subject| subject.parse::<UserId>().ok());
    let detail =
        "The sub in claims was not issued by Watchword, or does not match the id_token_hint.";
    let named = named.filter(|user| hinted.is_none_or(|hinted| hinted == *user));
    named.map(Some).ok_or_else(|| Refusal::invalid_request("request", detail))
}

/// The first of these language tags that the pages speak.
fn language(tags: &str) -> Option<String> {
    let codes = tags.split(' ').filter_map(|tag| tag.split('-').next());
    codes.map(str::to_ascii_lowercase).find(|code| Translation::of(code).is_some())
}

fn limited(sent: &Parameters, name: &str, bytes_max: usize) -> Result<Option<String>, Refusal> {
    match sent.get(name) {
        Some(value) if value.len() > bytes_max => {
            let detail =
                format!("{name} is {} bytes long. The maximum is {bytes_max}.", value.len());
            Err(Refusal::invalid_request("too_long", detail))
        }
        value => Ok(value.map(str::to_owned)),
    }
}
