//! Applications, shared policies, and the sources and campaigns that belong to them.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::policy::{common_networks, stricter_rules};
use super::{Rewind, Withheld, common, common_limit, first_end, non_empty};
use crate::campaign::Campaign;
use crate::client::{
    AdfsClient, CONSOLE, Client, ClientCertificate, ClientKind, ClientPolicy, EntraClient,
    FirstFactor, LdapClient, OidcClient, OidcSecret, PORTAL, PreviousOidcSecret, PreviousSecret,
    PrivacyIdeaClient, ProxyClient, RadiusClient, RadsecClient, Requirement, SamlClient, Source,
    WebClient, WebProtocol,
};
use crate::command::delete_application;
use crate::id::ClientId;
use crate::sealed::Sealed;

pub(super) fn narrow(rewind: &mut Rewind) {
    narrow_policies(rewind);
    let ids = rewind.earlier.clients().map(|(id, _)| id).chain([CONSOLE, PORTAL]);
    for id in ids.collect::<BTreeSet<_>>() {
        narrow_client(rewind, id);
    }
    rewind.state.find_next_expiry();
    keep_gateways_blocked(rewind);
    pause_deleted_sources(rewind);
    narrow_campaigns(rewind);
}

fn keep_gateways_blocked(rewind: &mut Rewind) {
    for gateway in rewind.last.gateways.blocks.iter() {
        if rewind.state.gateways.blocks.has(gateway) {
            continue;
        }
        rewind.state.gateways.blocks.blocked.insert(gateway, ());
        rewind.withheld.push(Withheld::Gateway(gateway));
    }
}

fn narrow_policies(rewind: &mut Rewind) {
    for (id, policy) in rewind.earlier.clone().policies() {
        let earlier = policy.rules.clone().at(rewind.at.now);
        // A deleted policy had no applications, which tell for themselves what became stricter.
        let last = rewind.last.policy(id).map_or(&earlier, |it| &it.rules);
        let rules = stricter_rules(rewind, &earlier, last);
        if rules != earlier {
            rewind.withheld.push(Withheld::Policy(id, Box::new(earlier)));
        }
        if let Some(policy) = rewind.state.policies.get_mut(&id) {
            Arc::make_mut(policy).rules = rules;
        }
    }
}

fn narrow_client(rewind: &mut Rewind, id: ClientId) {
    let Some(stored) = rewind.earlier.client(id).cloned() else { return };
    let mut earlier = stored.clone();
    let shared = earlier.policy.shared.and_then(|policy| rewind.state.policy(policy));
    let rules = shared.map_or_else(|| earlier.policy.rules(), |it| it.rules.clone());
    earlier.policy.set_rules(rules.at(rewind.at.now));
    end_previous_secret(&mut earlier, rewind.last.client(id));

    let narrowed = match rewind.last.client(id) {
        Some(last) => stricter_client(rewind, &earlier, last),
        // It belongs to its source, and does nothing without its keys.
        None if rewind.state.source_of_client(id).is_some() => Some(earlier.clone()),
        None => None,
    };
    // Without its record, a built-in application would have the default policy.
    let is_built_in = [CONSOLE, PORTAL].contains(&id);
    let Some(narrowed) = narrowed.or_else(|| is_built_in.then(|| earlier.clone())) else {
        delete_application(&mut rewind.state, rewind.at, id);
        rewind.state.withheld.clients.insert(id, Arc::new(earlier));
        rewind.withheld.push(Withheld::Application(id));
        return;
    };
    if narrowed != earlier {
        if let Some(radius) = earlier.radius_mut() {
            radius.secret = Sealed::new(&[]);
            radius.previous_secret = None;
        }
        rewind.withheld.push(Withheld::ApplicationRules(id, Box::new(earlier)));
    }
    if narrowed != stored {
        rewind.state.insert_client(id, narrowed);
    }
}

/// A secret that was replaced before the earlier time ends when it did in `last`.
fn end_previous_secret(client: &mut Client, last: Option<&Client>) {
    if let Some(radius) = client.radius_mut() {
        let last = last.and_then(|it| it.radius()?.previous_secret.as_ref());
        radius.previous_secret = match (radius.previous_secret.take(), last) {
            (Some(old), Some(new)) if is_same_secret(&old.secret, &new.secret) => {
                Some(PreviousSecret { until: old.until.min(new.until), ..old })
            }
            _ => None,
        };
    } else if let ClientKind::Web(web) = &mut client.kind
        && let WebProtocol::Oidc(OidcClient { secret: Some(secret), .. }) = &mut web.protocol
    {
        let last = last.and_then(|it| it.oidc()?.secret?.previous);
        secret.previous = match (secret.previous, last) {
            (Some(old), Some(new)) if old.digest == new.digest => {
                Some(PreviousOidcSecret { until: old.until.min(new.until), ..old })
            }
            _ => None,
        };
    }
}

/// A new data key changes the seal, but not the fingerprint.
fn is_same_secret(one: &Sealed, other: &Sealed) -> bool {
    one.as_bytes() == other.as_bytes()
        || (one.fingerprint().is_some() && one.fingerprint() == other.fingerprint())
}

/// `earlier`, without what `last` does not allow. `None`: nothing is left.
fn stricter_client(rewind: &Rewind, earlier: &Client, last: &Client) -> Option<Client> {
    let old = &earlier.policy;
    let new = &last.policy;
    let rules = stricter_rules(rewind, &old.rules(), &new.rules());
    let old_server = old.old_server.zip(new.old_server);
    let old_server = old_server.filter(|(old, new)| old.directory == new.directory);
    let mut policy = ClientPolicy {
        first_factor: stricter_first_factor(rewind, &old.first_factor, &new.first_factor)?,
        number_matching: old.number_matching || new.number_matching,
        passkey_alone: old.passkey_alone && new.passkey_alone,
        old_server: old_server.map(|(old, new)| if new.until < old.until { new } else { old }),
        allowed_groups: common_limit(
            &old.allowed_groups,
            &rewind.group_limit(&new.allowed_groups)?,
        )?,
        shared: if rules == old.rules() { old.shared } else { None },
        ..old.clone()
    };
    policy.set_rules(rules);
    let kind = stricter_kind(rewind, &earlier.kind, &last.kind)?;
    Some(Client { policy, kind, ..earlier.clone() })
}

/// `None`: no list of sources accepts only the passwords that both accept.
fn stricter_first_factor(
    rewind: &Rewind,
    earlier: &FirstFactor,
    last: &FirstFactor,
) -> Option<FirstFactor> {
    use FirstFactor::{Sources, UserSource};
    match (earlier, last) {
        (_, FirstFactor::None) | (UserSource(_), UserSource(_)) => Some(earlier.clone()),
        (FirstFactor::None, UserSource(_)) => Some(UserSource(rewind.state.user_sources())),
        (FirstFactor::None, Sources(new)) => {
            let directories = rewind.state.directories().map(|(id, _)| Source::Directory(id));
            let known: Vec<_> = directories.chain([Source::Local]).collect();
            non_empty(common(new, &known)).map(Sources)
        }
        (Sources(old), Sources(new)) => non_empty(common(old, new)).map(Sources),
        // With one source, the two kinds mean the same.
        (Sources(old), UserSource(new)) | (UserSource(old), Sources(new)) => {
            (old == new && old.len() == 1).then(|| earlier.clone())
        }
    }
}

fn stricter_kind(rewind: &Rewind, earlier: &ClientKind, last: &ClientKind) -> Option<ClientKind> {
    Some(match (earlier, last) {
        (ClientKind::Radius(old), ClientKind::Radius(new)) => {
            ClientKind::Radius(stricter_radius(old, new)?)
        }
        (ClientKind::Radsec(old), ClientKind::Radsec(new)) => {
            let certificate = common_certificates(&old.certificate, &new.certificate)?;
            ClientKind::Radsec(RadsecClient { certificate, ..old.clone() })
        }
        (ClientKind::Sdk, ClientKind::Sdk) => ClientKind::Sdk,
        (ClientKind::Ldap(old), ClientKind::Ldap(new)) => ClientKind::Ldap(LdapClient {
            addresses: non_empty(common_networks(&old.addresses, &new.addresses))?,
            lookup_accounts: common(&old.lookup_accounts, &new.lookup_accounts),
            burst_ms: old.burst_ms.min(new.burst_ms),
            prompts_each_bind: old.prompts_each_bind || new.prompts_each_bind,
            shares_passcodes: old.shares_passcodes && new.shares_passcodes,
            require_tls: old.require_tls || new.require_tls,
            tell_reasons: old.tell_reasons && new.tell_reasons,
            allows_listing: old.allows_listing && new.allows_listing,
        }),
        (ClientKind::PrivacyIdea(old), ClientKind::PrivacyIdea(new)) => {
            let addresses = non_empty(common_networks(&old.addresses, &new.addresses))?;
            ClientKind::PrivacyIdea(PrivacyIdeaClient { addresses })
        }
        (ClientKind::Adfs(old), ClientKind::Adfs(new)) => ClientKind::Adfs(AdfsClient {
            host: old.host.clone(),
            is_after_password: old.is_after_password && new.is_after_password,
        }),
        (ClientKind::Web(old), ClientKind::Web(new)) => ClientKind::Web(WebClient {
            groups: common_limit(&old.groups, &rewind.group_limit(&new.groups)?)?,
            second_factor_ms: first_end(old.second_factor_ms, new.second_factor_ms),
            protocol: stricter_protocol(&old.protocol, &new.protocol)?,
            ..old.clone()
        }),
        (
            ClientKind::Radius(_)
            | ClientKind::Radsec(_)
            | ClientKind::Sdk
            | ClientKind::Ldap(_)
            | ClientKind::PrivacyIdea(_)
            | ClientKind::Adfs(_)
            | ClientKind::Web(_),
            _,
        ) => return None,
    })
}

fn stricter_radius(old: &RadiusClient, new: &RadiusClient) -> Option<RadiusClient> {
    if !is_same_secret(&old.secret, &new.secret) {
        return None;
    }
    Some(RadiusClient {
        addresses: non_empty(common_networks(&old.addresses, &new.addresses))?,
        nas_identifiers: common_limit(&old.nas_identifiers, &new.nas_identifiers)?,
        require_message_authenticator: stricter_requirement(
            old.require_message_authenticator,
            new.require_message_authenticator,
        ),
        limit_proxy_state: stricter_requirement(old.limit_proxy_state, new.limit_proxy_state),
        ..old.clone()
    })
}

fn stricter_requirement(one: Requirement, other: Requirement) -> Requirement {
    match (one, other) {
        (Requirement::Yes, _) | (_, Requirement::Yes) => Requirement::Yes,
        (Requirement::Auto, _) | (_, Requirement::Auto) => Requirement::Auto,
        (Requirement::No, Requirement::No) => Requirement::No,
    }
}

fn common_certificates(
    earlier: &ClientCertificate,
    last: &ClientCertificate,
) -> Option<ClientCertificate> {
    use ClientCertificate::{Fingerprints, Names};
    match (earlier, last) {
        (Fingerprints(old), Fingerprints(new)) => non_empty(common(old, new)).map(Fingerprints),
        (Names { authorities, names }, Names { authorities: issuers, names: hosts }) => {
            let authorities = non_empty(common(authorities, issuers))?;
            Some(Names { authorities, names: non_empty(common(names, hosts))? })
        }
        (Fingerprints(_) | Names { .. }, _) => None,
    }
}

fn stricter_protocol(earlier: &WebProtocol, last: &WebProtocol) -> Option<WebProtocol> {
    use WebProtocol::{Entra, Oidc, Proxy, Saml};
    let digest = |secret: Option<OidcSecret>| secret.map(|it| it.digest);
    Some(match (earlier, last) {
        (Oidc(old), Oidc(new)) if digest(old.secret) == digest(new.secret) => Oidc(OidcClient {
            redirect_uris: non_empty(common(&old.redirect_uris, &new.redirect_uris))?,
            offline_ms: old.offline_ms.min(new.offline_ms),
            ..old.clone()
        }),
        (Saml(old), Saml(new)) => {
            let stays = |url: &Arc<str>| new.consumers.iter().any(|it| it.url == *url);
            let consumers = old.consumers.iter().filter(|it| stays(&it.url)).cloned().collect();
            Saml(SamlClient {
                consumers: non_empty(consumers)?,
                signing_certificates: common_limit(
                    &old.signing_certificates,
                    &new.signing_certificates,
                )?,
                ..old.clone()
            })
        }
        (Proxy(old), Proxy(new)) => {
            let origins = non_empty(common(&old.origins, &new.origins))?;
            Proxy(ProxyClient { origins, ..old.clone() })
        }
        (Entra(old), Entra(new)) => {
            let tenants = non_empty(common(&old.tenants, &new.tenants))?;
            Entra(EntraClient { tenants, ..old.clone() })
        }
        (Oidc(_) | Saml(_) | Proxy(_) | Entra(_), _) => return None,
    })
}

/// Deleting them would cut the links of their users, and nobody could give those back.
fn pause_deleted_sources(Rewind { state, earlier, last, withheld, .. }: &mut Rewind) {
    for (id, source) in earlier.sources() {
        if last.source(id).is_none()
            && !source.is_paused
            && let Some(record) = state.sources.record_mut(id)
        {
            Arc::make_mut(&mut record.source).is_paused = true;
            withheld.push(Withheld::Source(id));
        }
    }
}

fn narrow_campaigns(Rewind { state, earlier, last, withheld, .. }: &mut Rewind) {
    for (id, old) in earlier.campaigns() {
        let Some(campaign) = state.campaigns.records.get_mut(&id).map(Arc::make_mut) else {
            continue;
        };
        if let Some(new) = last.campaign(id) {
            campaign.grace_clients = common(&campaign.grace_clients, &new.grace_clients);
            campaign.deadline = campaign.deadline.min(new.deadline).max(campaign.starts);
        } else {
            campaign.grace_clients = Arc::default();
        }
        if *campaign != **old {
            withheld.push(Withheld::Campaign(id, Box::new(Campaign::clone(old))));
        }
    }
}
