//! Registers the cluster at an ACME authority, while the administrator waits.
//!
//! So a wrong address, root certificate or binding shows in the form, and the log never holds the key
//! of the binding. The authority knows an account by its key: a request that is sent again draws the
//! same key, and a later change keeps it.

use std::net::IpAddr;
use std::sync::Arc;

use data_encoding::BASE64URL_NOPAD;
use hyper::StatusCode;
use rustls::pki_types::DnsName;
use serde_json::json;
use watchword_admin_kit::address::public_host;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, AcmeSpec, CertificateKeyType, ChallengeKind, HttpsView, LETS_ENCRYPT,
};
use watchword_base::compiled_here;
use watchword_core::command::SetAcme;
use watchword_core::directory::Trust;
use watchword_core::https::{Acme, AcmeChallenge, AcmeKeyType};
use watchword_core::limits::ACME_NAMES_MAX;
use watchword_core::sealed::Sealed;
use watchword_core::state::State;
use watchword_delivery::is_mail_address;
use watchword_keys::certificate::{AcmeKey, new_rsa_key};
use watchword_keys::tls::{changed_trust, tls_client};
use watchword_keys::{KeyError, Owner};
use zeroize::Zeroizing;

use super::acme::{AcmeError, AcmeSession, header_of};
use super::view;
use crate::Certificates;

#[compiled_here]
impl Handler<api::OrderCertificate> for Certificates {
    async fn handle(&self, caller: &Caller, op: api::OrderCertificate) -> Result<HttpsView> {
        let state = caller.state_for(api::OrderCertificate::NEEDS).await?;
        // A cluster that cannot order at all says so before it finds fault with a field.
        state.check_level(&SetAcme { acme: None }.into())?;
        let spec = op.body;
        let (names, directory, contact) =
            (names(&state, &spec)?, directory(&spec)?, contact(&spec)?);
        if !spec.accept_terms {
            return Err(AdminError::field(
                "accept_terms",
                "you must accept the CA's terms of service",
            ));
        }
        let before = state.https().acme.as_ref();
        let here = before.filter(|before| *before.directory == *directory);
        let trust = here.map_or(&Trust::System, |here| &here.trust);
        let trust = changed_trust(trust, spec.authorities.as_deref(), None)
            .map_err(|error| AdminError::field("authorities", error.to_string()))?;
        if tls_client(&trust).is_err() {
            return Err(AdminError::field(
                "authorities",
                "the file does not contain a CA certificate",
            ));
        }
        let key_id = spec.key_id.as_deref().unwrap_or_default().trim();
        let known = here.filter(|here| key_id.is_empty() || *here.external_account == *key_id);
        // This is how an administrator replaces the keys after a compromise.
        let known = known.filter(|known| !state.is_exposed(&known.account_key));
        let (key, account_key) = acme_account_key(caller, known)?;
        let key_type = match spec.key_type {
            Some(CertificateKeyType::EcdsaP256) => AcmeKeyType::EcdsaP256,
            Some(CertificateKeyType::Rsa2048) => AcmeKeyType::Rsa2048,
            None => before.map(|it| it.key_type).unwrap_or_default(),
        };
        let kept = before.filter(|before| !state.is_exposed(&before.certificate_key));
        let certificate_key = acme_certificate_key(caller, kept, key_type).await?;
        let binding = binding(key_id, spec.hmac_key.as_deref(), known.is_some())?;
        let fitting = ChallengeKind::fitting(&state.settings().app_url());
        let mut acme = Acme {
            directory: directory.into(),
            trust,
            names,
            contact: contact.into(),
            challenge: match spec.challenge.unwrap_or(fitting) {
                ChallengeKind::TlsAlpn => AcmeChallenge::TlsAlpn,
                ChallengeKind::Http => AcmeChallenge::Http,
                ChallengeKind::Dns => AcmeChallenge::Dns,
            },
            external_account: known.map_or_else(|| key_id.into(), |it| it.external_account.clone()),
            account: Arc::default(),
            account_key,
            certificate_key,
            key_type,
        };
        // Nothing is registered that the cluster could not record.
        state.check_level(&SetAcme { acme: Some(Box::new(acme.clone())) }.into())?;
        if acme.challenge == AcmeChallenge::Dns {
            let hook = self.require_dns_hook();
            hook.map_err(|error| AdminError::field("challenge", error.to_string()))?;
        }
        let secret = binding.as_ref().map(|it| (key_id, it.as_slice()));
        let registered = self.register(&acme.directory, &acme.trust, key, &acme.contact, secret);
        let account = registered.await.map_err(|error| beside_field(&error, binding.is_some()))?;
        acme.account = account.into();
        caller.propose(SetAcme { acme: Some(Box::new(acme)) }.into()).await?;
        Ok(view::of(&caller.state().await?))
    }

    async fn recall(&self, caller: &Caller, _: api::OrderCertificate) -> Result<HttpsView> {
        Ok(view::of(&caller.state().await?))
    }
}

/// The key of the `known` account, or else a new one; and the same, sealed under the current
/// data key.
fn acme_account_key(caller: &Caller, known: Option<&Acme>) -> Result<(AcmeKey, Sealed)> {
    let der = match known {
        Some(known) => caller.keys.open(Owner::AcmeAccountKey, &known.account_key)?,
        None => draw_ecdsa_key(caller)?,
    };
    let key = AcmeKey::from_der(&der).map_err(|_| KeyError::Seal)?;
    Ok((key, caller.keys.seal(Owner::AcmeAccountKey, &der)?))
}

/// The earlier key if it has this type, or else a new one, sealed under the current data key.
async fn acme_certificate_key(
    caller: &Caller,
    before: Option<&Acme>,
    key_type: AcmeKeyType,
) -> Result<Sealed> {
    let der = match (before.filter(|it| it.key_type == key_type), key_type) {
        (Some(before), _) => caller.keys.open(Owner::HttpsKey, &before.certificate_key)?,
        (None, AcmeKeyType::EcdsaP256) => draw_ecdsa_key(caller)?,
        (None, AcmeKeyType::Rsa2048) => {
            let generated = tokio::task::spawn_blocking(new_rsa_key).await;
            generated.map_err(|_| KeyError::Seal)?.map_err(|_| KeyError::Seal)?
        }
    };
    Ok(caller.keys.seal(Owner::HttpsKey, &der)?)
}

fn draw_ecdsa_key(caller: &Caller) -> Result<Zeroizing<Vec<u8>>> {
    let key = AcmeKey::from_seed(&Zeroizing::new(caller.draw::<32>()?));
    Ok(key.and_then(|key| key.der()).map_err(|_| KeyError::Seal)?)
}

impl Certificates {
    /// Makes the account, or finds it by its key (RFC 8555 section 7.3). Returns its URL.
    async fn register(
        &self,
        directory: &str,
        trust: &Trust,
        key: AcmeKey,
        contact: &str,
        binding: Option<(&str, &[u8])>,
    ) -> Result<String, AcmeError> {
        let mut session = AcmeSession::open(&self.deliveries, directory, trust, key).await?;
        let contact = Vec::from_iter((!contact.is_empty()).then(|| format!("mailto:{contact}")));
        let payload = match binding {
            None => json!({ "termsOfServiceAgreed": true, "contact": contact }),
            Some((key_id, secret)) => json!({
                "termsOfServiceAgreed": true,
                "contact": contact,
                "externalAccountBinding": session.binding(key_id, secret)?,
            }),
        };
        let url = session.directory.new_account.clone();
        let answer = session.post(&url, Some(payload)).await?;
        let account = header_of(&answer, "location")?;
        // For an account that it has already, the authority ignores the request's fields.
        if answer.status != StatusCode::CREATED {
            session.account = Some(account.clone());
            session.post(&account, Some(json!({ "contact": contact }))).await?;
        }
        Ok(account)
    }
}

fn beside_field(error: &AcmeError, has_binding: bool) -> AdminError {
    if error.is("externalAccountRequired") && !has_binding {
        let reason = "this CA requires external account binding (EAB); enter the key ID and HMAC key \
         provided by the CA";
        return AdminError::field("key_id", reason);
    }
    let is_denied = ["unauthorized", "malformed", "externalAccountRequired"].map(|it| error.is(it));
    let field = match error {
        AcmeError::Untrusted(_) => "authorities",
        _ if error.is("invalidContact") || error.is("unsupportedContact") => "contact",
        _ if has_binding && is_denied.contains(&true) => "hmac_key",
        _ => "directory",
    };
    AdminError::field(field, error.to_string())
}

fn names(state: &State, spec: &AcmeSpec) -> Result<Arc<[Arc<str>]>> {
    let host = public_host(state);
    let typed = if spec.names.is_empty() { host.as_slice() } else { spec.names.as_slice() };
    let mut names: Vec<Arc<str>> = Vec::new();
    for typed in typed {
        // This also turns letters outside ASCII into their form for DNS.
        let name = url::Host::parse(typed.trim().trim_end_matches('.')).map(|it| it.to_string());
        let name = name.unwrap_or_default();
        if name.parse::<IpAddr>().is_ok() || DnsName::try_from(name.as_str()).is_err() {
            let reason = format!(
                "invalid hostname {typed:?}; enter a name such as mfa.example.org, or upload a \
                 certificate to use an IP address or a wildcard"
            );
            return Err(AdminError::field("names", reason));
        }
        if !names.iter().any(|known| **known == *name) {
            names.push(name.into());
        }
    }
    if !(1..=ACME_NAMES_MAX).contains(&names.len()) {
        return Err(AdminError::field("names", format!("enter 1 to {ACME_NAMES_MAX} hostnames")));
    }
    match host.filter(|host| !spec.other_name && !names.iter().any(|name| **name == **host)) {
        None => Ok(names.into()),
        Some(host) => Err(AdminError::field(
            "names",
            format!(
                "the public URL uses {host}; add that hostname, or change the public URL first"
            ),
        )),
    }
}

fn directory(spec: &AcmeSpec) -> Result<String> {
    let url = url::Url::parse(spec.directory.as_deref().unwrap_or(LETS_ENCRYPT).trim()).ok();
    let is_plain = |url: &url::Url| url.username().is_empty() && url.password().is_none();
    let url = url.filter(|url| url.scheme() == "https" && is_plain(url)).map(String::from);
    let reason = "enter the ACME directory URL, such as https://ca.example.org/acme/directory";
    url.ok_or_else(|| AdminError::field("directory", reason))
}

fn contact(spec: &AcmeSpec) -> Result<String> {
    match spec.contact.as_deref().unwrap_or_default().trim() {
        contact if contact.is_empty() || is_mail_address(contact) => Ok(contact.to_owned()),
        contact => Err(AdminError::field("contact", format!("invalid email address {contact:?}"))),
    }
}

/// The secret of the external account, if one is needed. An account that is bound already needs none.
fn binding(
    key_id: &str,
    hmac_key: Option<&str>,
    is_bound: bool,
) -> Result<Option<Zeroizing<Vec<u8>>>> {
    match hmac_key.map(str::trim).filter(|key| !key.is_empty()) {
        None if key_id.is_empty() || is_bound => Ok(None),
        None => Err(AdminError::field("hmac_key", "enter the HMAC key for this key ID")),
        Some(_) if key_id.is_empty() => {
            Err(AdminError::field("key_id", "enter the key ID for this HMAC key"))
        }
        Some(key) => {
            // Authorities give it in both alphabets of base64.
            let key = Zeroizing::new(key.trim_end_matches('=').replace('+', "-").replace('/', "_"));
            let key = BASE64URL_NOPAD.decode(key.as_bytes()).map(Zeroizing::new);
            let reason = "the HMAC key is not valid Base64; copy the complete key from the CA";
            key.map(Some).map_err(|_| AdminError::field("hmac_key", reason))
        }
    }
}
