//! An application as the request that would add it, without its secret.

use watchword_admin_kit::application::kind_of;
use watchword_admin_kit::certificate::{TrustFields, digest_texts, pem_texts};
use watchword_admin_kit::directory::first_factor_text;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{
    AdfsClientChange, ClientProtocol, ClientType, ClientView, EntraClientChange, ForwardAuthChange,
    LdapClientChange, OidcClientChange, PolicyChange, PolicyRulesChange, PrivacyIdeaChange,
    RadiusChange, RadsecChange, SamlClientChange, SamlClientView, SdkChange, WHOLE_SESSION_SECONDS,
};
use watchword_core::client::{
    AdfsClient, Client, ClientCertificate, LdapClient, PolicyRules, RadsecClient, Scope, WebClient,
    WebProtocol,
};
use watchword_core::command::{ClientFields, PutClient, RadiusFields};
use watchword_core::id::ClientId;
use watchword_core::sealed::Sealed;
use watchword_core::state::State;
use watchword_radius::dictionary::Dictionary;

use super::ldap::account_name;
use super::policy::{self, rules_view};
use super::reply_rule::{filter_text, rules_text};
use super::{address_attribute, disconnect, old_server, web};

/// `client` as it would be if it had been added with only its required fields. A built-in one is as it was
/// before any edit.
pub fn with_defaults(state: &State, id: ClientId, client: &Client) -> Result<PutClient> {
    if let Some(original) = state.unedited_client(id) {
        return Ok(PutClient::of(id, original));
    }
    let put = PutClient::of(id, client);
    // Any other default would depend on how many directories there are.
    let first_factor = client.ldap().map(|_| first_factor_text(state, &client.policy.first_factor));
    let required = PolicyChange { first_factor, ..PolicyChange::default() };
    let (policy, pace) = policy::of_new_client(state, kind_of(&client.kind), &required)?;
    let fields = match put.fields {
        ClientFields::Radius(_) => {
            ClientFields::Radius(RadiusFields::new([].into(), Sealed::new(&[])))
        }
        ClientFields::Radsec(radsec) => ClientFields::Radsec(RadsecClient::new(radsec.certificate)),
        ClientFields::Ldap(_) => {
            ClientFields::Ldap(LdapClient { allows_listing: true, ..LdapClient::new([].into()) })
        }
        ClientFields::Adfs(farm) => {
            ClientFields::Adfs(AdfsClient { is_after_password: false, ..farm })
        }
        ClientFields::Web(old) => {
            ClientFields::Web(web::changed(state, &client.name, None, &required_of(&old), "")?)
        }
        fields @ (ClientFields::Sdk | ClientFields::PrivacyIdea(_)) => fields,
    };
    Ok(PutClient { policy, pace, fields, ..put })
}

fn required_of(web: &WebClient) -> ClientProtocol {
    match &web.protocol {
        WebProtocol::Oidc(_) => ClientProtocol::Oidc(OidcClientChange::default()),
        WebProtocol::Entra(entra) => {
            let app_id = Some(entra.app_id.to_string());
            ClientProtocol::Entra(EntraClientChange { app_id, ..EntraClientChange::default() })
        }
        WebProtocol::Saml(saml) => {
            let entity_id = Some(saml.entity_id.to_string());
            ClientProtocol::Saml(SamlClientChange { entity_id, ..SamlClientChange::default() })
        }
        WebProtocol::Proxy(_) => ClientProtocol::ForwardAuth(ForwardAuthChange::default()),
    }
}

/// Every field of its policy. The rules are left out if a shared policy has them.
pub fn policy_of(state: &State, names: &Dictionary, client: &PutClient) -> PolicyChange {
    let PutClient { policy, pace, fields, .. } = client;
    let shared = policy.shared.and_then(|id| state.policy(id));
    let mut rules = PolicyRulesChange::default();
    if shared.is_none() {
        let scope =
            if matches!(fields, ClientFields::Ldap(_)) { Scope::Client } else { Scope::Address };
        rules = rules_of(state, &policy.rules(), scope);
    }
    let web = if let ClientFields::Web(web) = fields { Some(web) } else { None };
    let groups = web.map_or(&policy.allowed_groups, |web| &web.groups);
    let old_server = policy.old_server.map(|old| old_server::view(state, old));
    let address = policy.address_attribute.map(|it| address_attribute::text(names, it));
    let disconnect = policy.disconnect.as_deref().map(disconnect::view);
    let no_disconnect = matches!(fields, ClientFields::Radius(_)).then(|| "none".to_owned());
    PolicyChange {
        disconnect: disconnect.as_ref().map(|it| it.attributes.clone()).or(no_disconnect),
        disconnect_port: disconnect.as_ref().map(|it| it.port),
        disconnect_limit: disconnect.as_ref().map(|it| it.limit),
        disconnect_address: disconnect.map(|it| it.address),
        first_factor: Some(first_factor_text(state, &policy.first_factor)),
        passcode_input: Some(policy.passcode_input),
        application: Some(policy.application.to_string()),
        number_matching: Some(policy.number_matching),
        passkey_alone: Some(policy.passkey_alone),
        allowed_groups: (!groups.is_empty()).then(|| texts(groups)),
        allow_all_users: groups.is_empty().then_some(true),
        shared_policy: Some(shared.map_or_else(String::new, |shared| shared.name.to_string())),
        second_factor_seconds: web
            .map(|web| web.second_factor_ms.map_or(WHOLE_SESSION_SECONDS, |ms| ms / 1000)),
        launch_url: web.map(|web| web.launch_url.to_string()),
        timeout_ms: Some(pace.timeout_ms),
        rate: Some(pace.rate_per_second.unwrap_or(0)),
        reply: fields.reply().map(|reply| rules_text(names, &reply.rules)),
        reply_filter: fields.reply().map(|reply| filter_text(names, &reply.filter)),
        old_server_until: old_server.as_ref().and_then(|old| old.until.clone()),
        old_server: Some(old_server.map_or_else(|| "none".to_owned(), |old| old.directory)),
        address_attribute: Some(address.unwrap_or_default()),
        eap: Some(policy.eap.iter().map(|method| method.name().to_owned()).collect()),
        ..rules.into()
    }
}

/// Every field of `rules`. `usual_scope` is the one that remembered sign-ins would get.
pub fn rules_of(state: &State, rules: &PolicyRules, usual_scope: Scope) -> PolicyRulesChange {
    let view = rules_view(state, rules);
    PolicyRulesChange {
        require_user_match: Some(view.require_user_match),
        second_factor: Some(view.second_factor),
        second_factor_of: Some(view.second_factor_of),
        exempt: Some(view.exempt),
        trusted_networks: Some(view.trusted_networks),
        denied_networks: Some(view.denied_networks),
        remember_seconds: Some(view.remember_seconds),
        remember_scope: Some(view.remember_scope.unwrap_or(usual_scope)),
        remember_browser_seconds: Some(view.remember_browser_seconds),
        expiries: Some(view.expiries),
        passkeys: Some(view.passkeys),
        passkey_models: Some(view.passkey_models),
    }
}

/// Every field of its protocol.
pub fn protocol_of(state: &State, fields: &ClientFields) -> Result<ClientProtocol> {
    Ok(match fields {
        ClientFields::Radius(radius) => ClientProtocol::Radius(RadiusChange {
            addresses: Some(texts(&radius.addresses)),
            secret: None,
            keep_old_secret_seconds: 0,
            revoke_old_secret: false,
            require_message_authenticator: Some(radius.require_message_authenticator),
            limit_proxy_state: Some(radius.limit_proxy_state),
            shared_address: Some(radius.shared_address),
            nas_identifiers: Some(texts(&radius.nas_identifiers)),
        }),
        ClientFields::Radsec(radsec) => ClientProtocol::Radsec(match &radsec.certificate {
            ClientCertificate::Fingerprints(digests) => RadsecChange {
                fingerprints: Some(digest_texts(digests)),
                ..RadsecChange::default()
            },
            ClientCertificate::Names { authorities, names } => RadsecChange {
                fingerprints: None,
                authorities: Some(pem_texts(authorities)),
                names: Some(texts(names)),
            },
        }),
        ClientFields::Sdk => ClientProtocol::Sdk(SdkChange {}),
        ClientFields::Ldap(ldap) => ClientProtocol::Ldap(LdapClientChange {
            addresses: Some(texts(&ldap.addresses)),
            lookup_accounts: Some(
                ldap.lookup_accounts.iter().map(|it| account_name(state, it)).collect(),
            ),
            burst_ms: Some(ldap.burst_ms),
            prompt_each_bind: Some(ldap.prompts_each_bind),
            burst_passcodes: Some(ldap.shares_passcodes),
            require_tls: Some(ldap.require_tls),
            tell_reasons: Some(ldap.tell_reasons),
            listing: Some(ldap.allows_listing),
        }),
        ClientFields::PrivacyIdea(plug_in) => ClientProtocol::PrivacyIdea(PrivacyIdeaChange {
            addresses: Some(texts(&plug_in.addresses)),
        }),
        ClientFields::Adfs(farm) => ClientProtocol::Adfs(AdfsClientChange {
            federation_service: Some(farm.host.to_string()),
            after_password: Some(farm.is_after_password),
        }),
        ClientFields::Web(web) => {
            web_protocol_of(state, web).ok_or(AdminError::UnexpectedResult)?
        }
    })
}

fn web_protocol_of(state: &State, client: &WebClient) -> Option<ClientProtocol> {
    let view = web::view(state, client, ClientView::default());
    Some(match &client.protocol {
        WebProtocol::Oidc(_) => {
            let oidc = view.oidc?;
            ClientProtocol::Oidc(OidcClientChange {
                client_id: Some(oidc.client_id),
                redirect_uris: Some(oidc.redirect_uris),
                logout_uris: Some(oidc.logout_uris),
                default_scopes: Some(oidc.default_scopes),
                offline_seconds: Some(oidc.offline_seconds),
                public: Some(oidc.public),
                secret: None,
                new_secret: false,
                keep_old_secret_seconds: 0,
                full_claims: Some(oidc.full_claims),
                attributes: Some(oidc.attributes),
                group_filter: Some(oidc.group_filter),
                audience: Some(oidc.audience),
                access_token_seconds: Some(oidc.access_token_seconds),
                id_token_seconds: Some(oidc.id_token_seconds),
                refresh_repeat_seconds: Some(oidc.refresh_repeat_seconds),
                backchannel_logout_uri: Some(oidc.backchannel_logout_uri),
                phishing_resistant_signal: Some(oidc.phishing_resistant_signal),
            })
        }
        WebProtocol::Entra(stored) => {
            let entra = view.entra?;
            ClientProtocol::Entra(EntraClientChange {
                client_id: Some(entra.client_id),
                app_id: Some(entra.app_id),
                tenants: Some(entra.tenants),
                cloud: Some(entra.cloud),
                authorities: TrustFields::of(&stored.trust).authorities,
            })
        }
        WebProtocol::Saml(_) => {
            let saml = view.saml?;
            ClientProtocol::Saml(SamlClientChange {
                metadata: None,
                consumer_urls: Some(consumer_texts(&saml)),
                entity_id: Some(saml.entity_id),
                name_id_format: Some(saml.name_id_format),
                other_name_id_formats: Some(saml.other_name_id_formats),
                name_id: Some(saml.name_id),
                attributes: Some(saml.attributes),
                group_filter: Some(saml.group_filter),
                name_format: Some(saml.name_format),
                mfa_class: Some(saml.mfa_class),
                phishing_resistant_signal: Some(saml.phishing_resistant_signal),
                logout_url: Some(saml.logout_url),
                signing_certificates: Some(saml.signing_certificates),
            })
        }
        WebProtocol::Proxy(_) => {
            let sites = view.forward_auth?;
            ClientProtocol::ForwardAuth(ForwardAuthChange {
                sites: Some(sites.sites),
                attributes: Some(sites.attributes),
                group_filter: Some(sites.group_filter),
            })
        }
    })
}

/// With their indexes, unless those are the ones that a new application would get.
fn consumer_texts(saml: &SamlClientView) -> Vec<String> {
    if saml.consumer_indexes.iter().zip(0..).all(|(index, place)| *index == place) {
        return saml.consumer_urls.clone();
    }
    let numbered = saml.consumer_indexes.iter().zip(&saml.consumer_urls);
    numbered.map(|(index, url)| format!("{index}={url}")).collect()
}

fn texts(items: &[impl ToString]) -> Vec<String> {
    items.iter().map(ToString::to_string).collect()
}

/// The fields of this type's protocol that have no default.
pub fn required_fields(kind: ClientType) -> &'static [&'static str] {
    match kind {
        ClientType::Radius | ClientType::Ldap | ClientType::PrivacyIdea => &["addresses"],
        ClientType::Radsec => &["fingerprints", "authorities", "names"],
        ClientType::Adfs => &["federation_service"],
        ClientType::Entra => &["app_id"],
        ClientType::Saml => &["entity_id"],
        ClientType::Sdk | ClientType::Oidc | ClientType::ForwardAuth => &[],
    }
}
