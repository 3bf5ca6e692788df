//! How nodes recognise a client, in each protocol.

use data_encoding::HEXLOWER;
use watchword_admin_kit::application::{kind_of, kind_of_web};
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{
    ClientProtocol, ClientSpec, ClientView, RadiusChange, RadsecChange, SHARED_SECRET_BYTES,
    SdkChange,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::error_chain::chain;
use watchword_core::client::{
    Client, ClientCertificate, ClientKind, ClientPolicy, PreviousSecret, RadiusCapabilities,
    RadiusClient, RadsecClient,
};
use watchword_core::command::{ClientFields, RadiusFields};
use watchword_core::id::ClientId;
use watchword_core::sealed::Sealed;
use watchword_core::state::State;
use watchword_keys::Owner;
use watchword_keys::certificate::ClientVerifier;
use watchword_keys::tls::{parse_authorities, parse_digests};

use super::ldap::{self, new_ldap_client};
use super::{adfs, parse_addresses, privacyidea, web};

/// How nodes recognise a new client. `drawn` is for one whose secret the nodes make.
pub(super) async fn new_protocol(
    caller: &Caller,
    state: &State,
    id: ClientId,
    policy: &ClientPolicy,
    spec: &ClientSpec,
    drawn: &str,
) -> Result<ClientFields> {
    Ok(match &spec.protocol {
        ClientProtocol::Radius(change) => {
            let secret = change.secret.as_deref().unwrap_or_default();
            let addresses = parse_addresses(change.addresses.as_deref().unwrap_or_default())?;
            let fields = RadiusFields::new(addresses, sealed_secret(caller, id, secret)?);
            ClientFields::Radius(with_options(change, fields))
        }
        ClientProtocol::Radsec(change) => {
            ClientFields::Radsec(RadsecClient::new(changed_certificate(change, None)?))
        }
        ClientProtocol::Sdk(SdkChange {}) => ClientFields::Sdk,
        ClientProtocol::PrivacyIdea(change) => {
            ClientFields::PrivacyIdea(privacyidea::changed(None, change)?)
        }
        ClientProtocol::Adfs(change) => ClientFields::Adfs(adfs::changed(None, change)?),
        ClientProtocol::Ldap(change) => {
            ClientFields::Ldap(new_ldap_client(caller, state, id, policy, change).await?)
        }
        ClientProtocol::Oidc(_)
        | ClientProtocol::Entra(_)
        | ClientProtocol::Saml(_)
        | ClientProtocol::ForwardAuth(_) => {
            ClientFields::Web(web::changed(state, spec.name.trim(), None, &spec.protocol, drawn)?)
        }
    })
}

/// How nodes recognise `client` after this change.
pub(super) fn changed_protocol(
    caller: &Caller,
    state: &State,
    id: ClientId,
    client: &Client,
    change: Option<&ClientProtocol>,
    drawn: &str,
) -> Result<ClientFields> {
    match (&client.kind, change) {
        (ClientKind::Radius(old), None) => {
            changed(caller, state, id, old, &RadiusChange::default())
        }
        (ClientKind::Radius(old), Some(ClientProtocol::Radius(change))) => {
            changed(caller, state, id, old, change)
        }
        (ClientKind::Radsec(old), None) => Ok(ClientFields::Radsec(old.clone())),
        (ClientKind::Radsec(old), Some(ClientProtocol::Radsec(change))) => {
            let certificate = changed_certificate(change, Some(&old.certificate))?;
            Ok(ClientFields::Radsec(RadsecClient { certificate, ..old.clone() }))
        }
        (ClientKind::Sdk, None | Some(ClientProtocol::Sdk(SdkChange {}))) => Ok(ClientFields::Sdk),
        (ClientKind::Ldap(old), None) => Ok(ClientFields::Ldap(old.clone())),
        (ClientKind::Ldap(old), Some(ClientProtocol::Ldap(change))) => {
            ldap::changed(old, change).map(ClientFields::Ldap)
        }
        (ClientKind::PrivacyIdea(old), None) => Ok(ClientFields::PrivacyIdea(old.clone())),
        (ClientKind::PrivacyIdea(old), Some(ClientProtocol::PrivacyIdea(change))) => {
            privacyidea::changed(Some(old), change).map(ClientFields::PrivacyIdea)
        }
        (ClientKind::Adfs(old), None) => Ok(ClientFields::Adfs(old.clone())),
        (ClientKind::Adfs(old), Some(ClientProtocol::Adfs(change))) => {
            adfs::changed(Some(old), change).map(ClientFields::Adfs)
        }
        (ClientKind::Web(old), None) => Ok(ClientFields::Web(old.clone())),
        (ClientKind::Web(old), Some(change)) if kind_of_web(old) == change.kind() => {
            web::changed(state, &client.name, Some(old), change, drawn).map(ClientFields::Web)
        }
        (kind, Some(other)) => Err(AdminError::invalid(format!(
            "application {} is of type {} and does not accept {} settings; to change the \
             type, remove the application and add it again",
            client.name,
            kind_of(kind),
            other.kind()
        ))),
    }
}

fn changed(
    caller: &Caller,
    state: &State,
    id: ClientId,
    old: &RadiusClient,
    change: &RadiusChange,
) -> Result<ClientFields> {
    let now = clock::now().max(state.time());
    let kept = old.previous_secret.clone().filter(|previous| previous.until > now);
    let until = now.plus_ms(change.keep_old_secret_seconds.saturating_mul(1000));
    let previous_secret = match (&change.secret, change.keep_old_secret_seconds, kept) {
        _ if change.revoke_old_secret => None,
        (None, 0, kept) => kept,
        (None, _, Some(kept)) => Some(PreviousSecret { until, ..kept }),
        (None, _, None) => {
            return Err(AdminError::invalid(
                "there is no previous secret to keep; set a new secret at the same time",
            ));
        }
        (Some(_), 0, _) => None,
        (Some(_), _, _) => Some(PreviousSecret { secret: old.secret.clone(), until }),
    };
    Ok(ClientFields::Radius(with_options(
        change,
        RadiusFields {
            addresses: match &change.addresses {
                Some(addresses) => parse_addresses(addresses)?,
                None => old.addresses.clone(),
            },
            secret: match &change.secret {
                Some(secret) => sealed_secret(caller, id, secret)?,
                None => old.secret.clone(),
            },
            previous_secret,
            require_message_authenticator: old.require_message_authenticator,
            limit_proxy_state: old.limit_proxy_state,
            reply: old.reply.clone(),
            shared_address: old.shared_address,
            nas_identifiers: old.nas_identifiers.clone(),
        },
    )))
}

pub(super) fn sealed_secret(caller: &Caller, id: ClientId, secret: &str) -> Result<Sealed> {
    if !SHARED_SECRET_BYTES.contains(&secret.len()) {
        let (min, max) = (SHARED_SECRET_BYTES.start(), SHARED_SECRET_BYTES.end());
        return Err(AdminError::field(
            "secret",
            format!("the shared secret must be {min} to {max} bytes long"),
        ));
    }
    let sealed = caller.keys.seal(Owner::ClientSecret(id), secret.as_bytes())?;
    Ok(sealed.with_fingerprint(caller.fingerprinter.of_shared_secret(secret.as_bytes())?))
}

fn with_options(change: &RadiusChange, fields: RadiusFields) -> RadiusFields {
    RadiusFields {
        require_message_authenticator: change
            .require_message_authenticator
            .unwrap_or(fields.require_message_authenticator),
        limit_proxy_state: change.limit_proxy_state.unwrap_or(fields.limit_proxy_state),
        shared_address: change.shared_address.unwrap_or(fields.shared_address),
        nas_identifiers: match &change.nas_identifiers {
            Some(names) => {
                let names = names.iter().map(|name| name.trim());
                names.filter(|name| !name.is_empty()).map(Into::into).collect()
            }
            None => fields.nas_identifiers.clone(),
        },
        ..fields
    }
}

fn changed_certificate(
    change: &RadsecChange,
    old: Option<&ClientCertificate>,
) -> Result<ClientCertificate> {
    let by_name = change.authorities.is_some() || change.names.is_some();
    let certificate = match (&change.fingerprints, old) {
        (Some(_), _) if by_name => {
            let both = "specify either certificate fingerprints, or a CA certificate and subject \
                 names, but not both";
            return Err(AdminError::field("fingerprints", both));
        }
        (Some(digests), _) => ClientCertificate::Fingerprints(parse_digests(digests)?),
        (None, Some(old)) if !by_name => old.clone(),
        (None, old) => {
            let (old_authorities, old_names) = match old {
                Some(ClientCertificate::Names { authorities, names }) => {
                    (authorities.clone(), names.clone())
                }
                Some(ClientCertificate::Fingerprints(_)) | None => ([].into(), [].into()),
            };
            ClientCertificate::Names {
                authorities: match &change.authorities {
                    Some(texts) => parse_authorities(texts)?,
                    None => old_authorities,
                },
                names: match &change.names {
                    Some(names) => names.iter().map(|name| name.trim().into()).collect(),
                    None => old_names,
                },
            }
        }
    };
    // The state machine cannot tell whether TLS could use the certificate. But it reports
    // itself if something is missing.
    let is_whole = match &certificate {
        ClientCertificate::Fingerprints(_) => true,
        ClientCertificate::Names { authorities, names } => {
            !authorities.is_empty() && !names.is_empty()
        }
    };
    if is_whole {
        let usable = ClientVerifier::new(&certificate);
        usable.map_err(|error| AdminError::invalid(chain(&error)))?;
    }
    Ok(certificate)
}

pub(super) fn radius_view(
    state: &State,
    (id, radius): (ClientId, &RadiusClient),
    shown: ClientView,
) -> ClientView {
    let now = clock::now().max(state.time());
    let capabilities = state.capabilities_of(id);
    let seen_from = |has: fn(&RadiusCapabilities) -> bool| {
        let seen = capabilities.iter().filter(|(_, capabilities)| has(capabilities));
        seen.map(|(place, _)| match place.prefix_len() == place.max_prefix_len() {
            true => place.addr().to_string(),
            false => place.to_string(),
        })
        .collect()
    };
    let previous = radius.previous_secret.as_ref().filter(|previous| previous.until > now);
    ClientView {
        known_by: radius.addresses.iter().map(ToString::to_string).collect(),
        require_message_authenticator: Some(radius.require_message_authenticator),
        limit_proxy_state: Some(radius.limit_proxy_state),
        seen_signing: radius.capabilities.signs,
        seen_signing_from: seen_from(|capabilities| capabilities.signs),
        seen_without_proxy: radius.capabilities.is_no_proxy,
        seen_without_proxy_from: seen_from(|capabilities| capabilities.is_no_proxy),
        shared_address: radius.shared_address,
        nas_identifiers: radius.nas_identifiers.iter().map(ToString::to_string).collect(),
        old_secret_until: previous.map(|previous| rfc3339(previous.until)),
        ..shown
    }
}

pub(super) fn radsec_view(certificate: &ClientCertificate, shown: ClientView) -> ClientView {
    let known_by = match certificate {
        ClientCertificate::Fingerprints(digests) => {
            digests.iter().map(|digest| HEXLOWER.encode(digest)).collect()
        }
        ClientCertificate::Names { names, .. } => names.iter().map(ToString::to_string).collect(),
    };
    ClientView { known_by, ..shown }
}
