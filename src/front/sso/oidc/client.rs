//! The application that a request names: its addresses, and its secret.

use std::sync::Arc;

use axum::http::HeaderMap;
use axum::http::header::AUTHORIZATION;
use data_encoding::BASE64;
use percent_encoding::percent_decode_str;
use watchword_auth::SecretAge;
use watchword_base::clock;
use watchword_base::sender::Sender;
use watchword_core::client::{Client, ClientKey, OidcClient};
use watchword_core::id::ClientId;
use watchword_core::sha256::sha256;

use super::refusal::{Refusal, check_single};
use crate::Sso;
use crate::parameters::Parameters;

/// An application, as it is set up now.
pub(super) struct RelyingParty {
    pub(super) id: ClientId,
    pub(super) oidc: OidcClient,
    pub(super) signals_phishing_resistance: bool,
}

impl RelyingParty {
    /// `None`: it was removed, or speaks another protocol.
    pub(super) fn with_id(sso: &Sso, id: ClientId) -> Option<Self> {
        sso.web.decider.look(|state| Self::of(id, state.client(id)?))
    }

    fn of(id: ClientId, client: &Client) -> Option<Self> {
        let signals_phishing_resistance = client.web()?.signals_phishing_resistance;
        Some(Self { id, oidc: client.oidc()?.clone(), signals_phishing_resistance })
    }

    /// The application with this `client_id`.
    pub(super) fn named(sso: &Sso, client_id: &str) -> Result<Self, Refusal> {
        let found = sso.web.decider.look(|state| {
            let mut named = state.clients_with(ClientKey::OpenId(client_id.into()));
            named.find_map(|(id, client)| Self::of(id, client))
        });
        found.ok_or_else(|| {
            let detail = format!(
                "No OpenID Connect application has the client ID {client_id:?}. Client IDs are \
                 case-sensitive."
            );
            Refusal::new("invalid_client", "client_id", detail)
        })
    }

    /// Checks that a browser may return to `address` with a code.
    pub(super) fn check_redirect_uri(&self, address: &str) -> Result<(), Refusal> {
        check_address(("redirect_uri", "redirect URI"), &self.oidc.redirect_uris, address)
    }

    /// Checks that a browser may return to `address` after signing out.
    pub(super) fn check_logout_uri(&self, address: &str) -> Result<(), Refusal> {
        check_address(("logout_uri", "sign-out URI"), &self.oidc.logout_uris, address)
    }

    /// Checks that the request asks for no API but its own (RFC 8707). Without an audience, its tokens
    /// are for no API, and the parameter means nothing.
    pub(super) fn check_resource(&self, sent: &Parameters) -> Result<(), Refusal> {
        let audience = &*self.oidc.audience;
        match sent.all("resource").find(|resource| !audience.is_empty() && *resource != audience) {
            Some(resource) => {
                let resource: String = resource.chars().take(200).collect();
                let detail = format!(
                    "The resource {resource:?} is not the application's audience, {audience:?}."
                );
                Err(Refusal::new("invalid_target", "resource", detail))
            }
            None => Ok(()),
        }
    }

    /// Whether the access tokens of `holder` are its own, or are meant for the same API.
    pub(super) fn may_ask_about(&self, holder: &Self) -> bool {
        let audience = &self.oidc.audience;
        self.id == holder.id || (!audience.is_empty() && *audience == holder.oidc.audience)
    }

    /// Notes which of its secrets the application has `shown`, while one is being replaced.
    pub(super) fn note_secret(&self, sso: &Sso, from: Sender, shown: &str) {
        let Some(previous) = self.oidc.secret.and_then(|secret| secret.previous) else { return };
        let is_previous = previous.digest == sha256(shown);
        let secret = if is_previous { SecretAge::Previous } else { SecretAge::Current };
        sso.web.observations.secret_uses.note(self.id, previous.until, from.to_string(), secret);
    }

    pub(super) fn check_secret(&self, shown: Option<&str>) -> Result<(), Refusal> {
        let detail = match (&self.oidc.secret, shown) {
            (None, None) => return Ok(()),
            (Some(secret), Some(shown)) if secret.takes(&sha256(shown), clock::now()) => {
                return Ok(());
            }
            (Some(_), Some(_)) => "The client secret is invalid or has been replaced.",
            (Some(_), None) => {
                "The application did not send a client secret, but is not a public client."
            }
            (None, Some(_)) => "The application sent a client secret, but is a public client.",
        };
        Err(Refusal::new("invalid_client", "client_secret", detail))
    }
}

/// Who a call says that it comes from (RFC 6749 section 2.3.1).
pub(super) struct Credentials {
    pub(super) client_id: String,
    pub(super) secret: Option<String>,
}

impl Credentials {
    pub(super) fn of(headers: &HeaderMap, sent: &Parameters) -> Result<Self, Refusal> {
        check_single(sent, &["client_id", "client_secret"])?;
        let invalid = |detail: &str| Refusal::new("invalid_client", "credentials", detail);
        let (client_id, secret) = (sent.get("client_id"), sent.get("client_secret"));
        let Some(basic) = authorization(headers, "Basic") else {
            let client_id = client_id.ok_or_else(|| {
                invalid("The request has no client ID. A proxy may have removed its Authorization header.")
            })?;
            return Ok(Self { client_id: client_id.to_owned(), secret: secret.map(str::to_owned) });
        };
        let basic = Self::in_basic(basic).ok_or_else(|| {
            invalid("The Authorization header does not contain valid HTTP Basic credentials.")
        })?;
        if secret.is_some() || client_id.is_some_and(|id| id != basic.client_id) {
            let detail =
                "The request contains credentials in both the header and the body. Use only one.";
            return Err(Refusal::invalid_request("credentials", detail));
        }
        Ok(basic)
    }

    fn in_basic(encoded: &str) -> Option<Self> {
        let text = String::from_utf8(BASE64.decode(encoded.as_bytes()).ok()?).ok()?;
        // Some applications encode nothing. Our secrets have no colon, but a client ID may.
        let (client_id, secret) = text.rsplit_once(':')?;
        let decoded = |part: &str| {
            percent_decode_str(&part.replace('+', " ")).decode_utf8_lossy().into_owned()
        };
        let secret = Some(decoded(secret)).filter(|secret| !secret.is_empty());
        Some(Self { client_id: decoded(client_id), secret })
    }
}

/// What follows `scheme` in the header `Authorization`.
pub(super) fn authorization<'a>(headers: &'a HeaderMap, scheme: &str) -> Option<&'a str> {
    let (named, rest) = headers.get(AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    named.eq_ignore_ascii_case(scheme).then(|| rest.trim())
}

fn check_address(
    (cause, what): (&'static str, &str),
    registered: &[Arc<str>],
    address: &str,
) -> Result<(), Refusal> {
    if registered.iter().any(|one| is_same(one, address)) {
        return Ok(());
    }
    let shared =
        |one: &&Arc<str>| one.bytes().zip(address.bytes()).take_while(|(a, b)| a == b).count();
    let closest = registered.iter().max_by_key(shared);
    let closest = closest.map_or_else(|| "none".to_owned(), |one| format!("{one:?}"));
    // A long one must leave room for the other.
    let address: String = address.chars().take(400).collect();
    let detail = format!(
        "The {what} is not registered. Received: {address:?}. Closest match: {closest}. Correct \
         it in the application, or register it."
    );
    Err(Refusal::invalid_request(cause, detail))
}

/// Whether both are equal, character by character. Only a program on the user's own computer may
/// choose its port (RFC 8252 section 7.3).
fn is_same(registered: &str, address: &str) -> bool {
    registered == address
        || on_loopback(registered).is_some_and(|it| Some(it) == on_loopback(address))
}

/// The start of an address on the loopback interface, and what follows its port.
fn on_loopback(address: &str) -> Option<(&'static str, &str)> {
    let starts = ["http://127.0.0.1", "http://[::1]", "http://localhost"];
    let (start, rest) = starts.into_iter().find_map(|it| Some((it, address.strip_prefix(it)?)))?;
    let (port, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    let is_port = |digits: &str| {
        digits.len() <= 5 && !digits.starts_with('+') && digits.parse::<u16>().is_ok()
    };
    (port.is_empty() || port.strip_prefix(':').is_some_and(is_port)).then_some((start, path))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn nothing_but_a_port_fits_between_loopback_and_its_path(between in "[:@+./?#\\\\a8-9]{0,7}") {
            let digits = between.strip_prefix(':').unwrap_or_default();
            let is_port = digits.bytes().all(|it| it.is_ascii_digit()) && (1..5).contains(&digits.len());
            let address = format!("http://127.0.0.1{between}/back");
            prop_assert_eq!(is_same("http://127.0.0.1:7/back", &address), is_port || between.is_empty());
        }

        #[test]
        fn basic_credentials_are_decoded_as_a_form_is(id in ".*", secret in ".+") {
            let encoded = |part: &str| form_urlencoded::byte_serialize(part.as_bytes()).collect::<String>();
            let header = BASE64.encode([encoded(&id), encoded(&secret)].join(":").as_bytes());
            let read = Credentials::in_basic(&header).expect("credentials");
            prop_assert_eq!((read.client_id, read.secret), (id, Some(secret)));
        }
    }
}
