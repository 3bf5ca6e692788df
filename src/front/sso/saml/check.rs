//! The checks that a request to sign in and a request to sign out share.

use watchword_core::client::{ClientKey, SamlClient};
use watchword_core::id::ClientId;
use watchword_sign_in::Visitor;

use super::request::saml_of;
use super::request_signature;
use crate::Sso;
use crate::parameters::Parameters;

/// What is wrong with a request: see [`Sso::note_refusal`].
pub(super) struct Mistake {
    pub(super) client: Option<ClientId>,
    pub(super) cause: &'static str,
    pub(super) detail: String,
}

impl Mistake {
    /// There is no request that could name an application.
    pub(super) fn unreadable(detail: impl Into<String>) -> Self {
        Self { client: None, cause: "saml_request", detail: detail.into() }
    }

    /// Tells administrators.
    pub(super) fn note(self, sso: &Sso, visitor: &Visitor) {
        sso.note_refusal(self.client, visitor.sender(), self.cause, self.detail);
    }
}

/// The application that has the entity ID `issuer`.
pub(super) fn application(sso: &Sso, issuer: &str) -> Result<(ClientId, SamlClient), Mistake> {
    let found = sso.web.decider.look(|state| {
        let (id, client) = state.clients_with(ClientKey::SamlEntity(issuer.into())).next()?;
        Some((id, saml_of(client)?.clone()))
    });
    found.ok_or_else(|| {
        let detail = format!("No SAML application has the entity ID {issuer:?}.");
        Mistake { client: None, cause: "entity_id", detail }
    })
}

/// Checks the signature of a request, if `client` signs. `encoded` is the query or form with the `parameters`.
pub(super) fn signature(
    client: &SamlClient,
    parameters: &Parameters,
    encoded: &[u8],
) -> Result<(), String> {
    if client.signing_certificates.is_empty() {
        return Ok(());
    }
    request_signature::verify(&client.signing_certificates, parameters, encoded).map_err(|error| {
        format!(
            "The SAML request was rejected: {error}. If the application has a new key, import its \
             metadata again. If it no longer signs requests, remove its signing certificates."
        )
    })
}

/// Checks that a request was meant for `path`, where it has arrived (SAML Core, section 3.2.1).
pub(super) fn destination(sso: &Sso, given: Option<&str>, path: &str) -> Result<(), String> {
    let own = sso.base_url().ok_or("The public URL is not set. Set app.url.")? + path;
    match given {
        Some(given) if given.split('?').next() != Some(own.as_str()) => Err(format!(
            "The request's Destination is {given:?}. Enter {own} in the application instead."
        )),
        Some(_) | None => Ok(()),
    }
}

pub(super) fn version(given: Option<&str>) -> Result<(), String> {
    match given.unwrap_or_default() {
        "2.0" => Ok(()),
        other => {
            Err(format!("The request uses version {other:?}. Select SAML 2.0 in the application."))
        }
    }
}

/// It must come back exactly (SAML Bindings, section 3.5.3). A browser changes a NUL in a form, and
/// each line break but CR LF. Bytes that are not UTF-8 have become replacement characters by now.
pub(super) fn relay_state(parameters: &Parameters) -> Result<Option<String>, String> {
    let state = parameters.get("RelayState");
    let changed = ['\0', '\r', '\n', char::REPLACEMENT_CHARACTER];
    if state.is_some_and(|state| state.replace("\r\n", "").contains(changed)) {
        let detail = "The RelayState contains a line break, a NUL or invalid UTF-8, so a browser cannot \
         return it unchanged.";
        return Err(detail.to_owned());
    }
    Ok(state.map(str::to_owned))
}
