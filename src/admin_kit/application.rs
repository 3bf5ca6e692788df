//! What several domains say about an application.

use std::sync::Arc;

use watchword_api::{ClientType, GroupMethods, MfaExceptionKind as Kind, TextOf, parse_aaguid};
use watchword_base::clock;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::client::{
    Client, ClientKind, ExemptionScope, GroupFactor, WebClient, WebProtocol, built_in,
};
use watchword_core::id::ClientId;
use watchword_core::login::access::gap::{Exception, Gap};
use watchword_core::state::State;
use watchword_core::user::strength::PasskeyModel;

use crate::{AdminError, Result};

/// The kinds of exceptions that an application has, for its summary in lists.
pub fn exception_kinds(state: &State, id: ClientId, client: &Client) -> Vec<Kind> {
    let now = clock::now().max(state.time());
    let rules = state
        .exceptions_of(id, client, now)
        .into_iter()
        .map(|(it, _)| gap_kind(&Gap::Rule(id, it)));
    let mut kinds: Vec<_> = rules.collect();
    kinds.dedup();
    let has_accounts = client.ldap().is_some_and(|ldap| !ldap.lookup_accounts.is_empty());
    kinds.extend(has_accounts.then_some(Kind::ServiceAccount));
    let scopes =
        [Some(ExemptionScope::Client(id)), client.policy.shared.map(ExemptionScope::Policy)];
    let has_exempt_users = state.user_exemptions().any(|(user, scope, _)| {
        scopes.contains(&Some(scope))
            && state.exemption_at(user, (id, &client.policy), now).is_some()
    });
    kinds.extend(has_exempt_users.then_some(Kind::ExemptUser));
    kinds
}

pub fn gap_kind(gap: &Gap) -> Kind {
    match gap {
        Gap::Rule(_, Exception::PasswordOnly) => Kind::PasswordOnly,
        Gap::Rule(_, Exception::Group(_)) => Kind::GroupOverride,
        Gap::Rule(_, Exception::TrustedNetwork(_)) => Kind::TrustedNetwork,
        Gap::Rule(_, Exception::UnknownUsers) => Kind::UnknownUsers,
        Gap::Rule(_, Exception::DisabledUsers) => Kind::DisabledUsers,
        Gap::Rule(_, Exception::Unenrolled) => Kind::UnenrolledUsers,
        Gap::Rule(_, Exception::Undelivered) => Kind::Undelivered,
        Gap::Rule(_, Exception::Remembered) => Kind::RememberedSignIn,
        Gap::Rule(_, Exception::Browser) => Kind::RememberedBrowser,
        Gap::Rule(_, Exception::OldServer) => Kind::LegacyServer,
        Gap::Rule(_, Exception::Burst) => Kind::SharedApproval,
        Gap::LookupAccount(..) => Kind::ServiceAccount,
        Gap::ExemptUser(..) => Kind::ExemptUser,
        Gap::Bypass(_) => Kind::Bypass,
        Gap::AccessPass(_) => Kind::AccessPass,
        Gap::Invitations => Kind::Invitations,
        Gap::SelfServiceBypass => Kind::SelfServiceBypass,
    }
}

/// Whether users can sign in at the application `id`. SCIM clients and scripts have one only for their keys.
pub fn signs_users_in(state: &State, id: ClientId) -> bool {
    if built_in(id).is_some()
        || state.client(id).is_some_and(|client| client.kind != ClientKind::Sdk)
    {
        return true;
    }
    let mut keys = state.accesses().keys_of(id).peekable();
    let has_no_key = keys.peek().is_none();
    let may_sign_in = |key| {
        state.check_some(&Actor::Application { client: id, key }, Permission::LogUsersIn).is_ok()
    };
    state.source_of_client(id).is_none() && (has_no_key || keys.any(may_sign_in))
}

pub fn kind_of(kind: &ClientKind) -> ClientType {
    match kind {
        ClientKind::Radius(_) => ClientType::Radius,
        ClientKind::Radsec(_) => ClientType::Radsec,
        ClientKind::Sdk => ClientType::Sdk,
        ClientKind::Ldap(_) => ClientType::Ldap,
        ClientKind::PrivacyIdea(_) => ClientType::PrivacyIdea,
        ClientKind::Adfs(_) => ClientType::Adfs,
        ClientKind::Web(web) => kind_of_web(web),
    }
}

/// Reads AAGUIDs, and ignores empty texts. They are sorted, so that another order is no change: a
/// change ends remembered browsers.
pub fn parse_models<'a>(texts: impl Iterator<Item = &'a str>) -> Result<Arc<[PasskeyModel]>> {
    let parse = |text: &str| {
        parse_aaguid(text).ok_or_else(|| {
            let reason = format!(
                "invalid AAGUID {text:?}; enter the model's 32 hexadecimal digits, which must not \
                 all be zero"
            );
            AdminError::field("passkey_models", reason)
        })
    };
    let texts = texts.filter(|text| !text.trim().is_empty());
    let mut models = texts.map(parse).collect::<Result<Vec<_>, _>>()?;
    models.sort_unstable();
    models.dedup();
    Ok(models.into())
}

/// Ignores blank texts, with which the command line clears the list.
pub fn group_factors(
    texts: impl Iterator<Item = TextOf<GroupMethods>>,
) -> Result<Arc<[GroupFactor]>> {
    let mut factors = Vec::<GroupFactor>::new();
    for text in texts.filter(|text| !text.as_str().trim().is_empty()) {
        let GroupMethods { group, methods } = text.parse()?;
        factors.push((group.into(), methods.0));
    }
    Ok(factors.into())
}

pub fn kind_of_web(web: &WebClient) -> ClientType {
    match web.protocol {
        WebProtocol::Oidc(_) => ClientType::Oidc,
        WebProtocol::Entra(_) => ClientType::Entra,
        WebProtocol::Saml(_) => ClientType::Saml,
        WebProtocol::Proxy(_) => ClientType::ForwardAuth,
    }
}
