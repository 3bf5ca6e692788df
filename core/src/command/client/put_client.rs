//! A client that a command adds or replaces, and its checks.

use std::sync::Arc;

use ipnet::IpNet;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::reply_rule::{ReplyPolicy, is_valid_reply};
use crate::client::{
    AdfsClient, CONSOLE, Client, ClientCertificate, ClientKind, ClientPolicy, FirstFactor,
    LdapClient, LookupAccount, PORTAL, Pace, PreviousSecret, PrivacyIdeaClient, RadiusCapabilities,
    RadiusClient, RadsecClient, Requirement, SecondFactor, Source, WebClient,
};
use crate::command::refusal::{check_count, check_text};
use crate::command::{Countable, Moment, Refusal, Text, Violation};
use crate::data_key::Secret;
use crate::directory::{Directory, DirectoryKind};
use crate::id::ClientId;
use crate::limits::{
    ALLOWED_GROUPS_MAX, BROWSER_MS_MAX, BURST_MS_MAX, CLIENT_ADDRESSES_MAX, CLIENT_SOURCES_MAX,
    CLIENT_TIMEOUT_MS, DENIED_NETWORKS_MAX, DISCONNECT_LIMIT_MAX, FACTOR_GROUPS_MAX, KEY_BYTES_MAX,
    LOOKUP_ACCOUNTS_MAX, LOOKUP_DN_BYTES_MAX, NAS_IDENTIFIERS_MAX, PASSKEY_MODELS_MAX,
    PREVIOUS_SECRET_MS_MAX, REMEMBERING_MS, REPLY_FILTER_MAX, REPLY_RULES_BYTES_MAX,
    REPLY_RULES_MAX, SEALED_BYTES_MAX, TRUSTED_MAX, TRUSTED_NETWORKS_MAX,
};
use crate::sealed::Sealed;
use crate::state::State;

/// A client to add, or the replacement for the one with this id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutClient {
    /// Drawn at random by the proposer, or that of the client to replace.
    pub id: ClientId,
    /// Unique name.
    pub name: Arc<str>,
    /// How its users are authenticated.
    pub policy: ClientPolicy,
    /// How long it waits for an answer, and how many requests it may send.
    pub pace: Pace,
    /// The protocol it speaks.
    pub fields: ClientFields,
}

impl PutClient {
    /// The client `id` as it is.
    pub fn of(id: ClientId, client: &Client) -> Self {
        let fields = match client.kind.clone() {
            ClientKind::Radius(radius) => ClientFields::Radius(RadiusFields {
                addresses: radius.addresses,
                secret: radius.secret,
                previous_secret: radius.previous_secret,
                require_message_authenticator: radius.require_message_authenticator,
                limit_proxy_state: radius.limit_proxy_state,
                reply: radius.reply,
                shared_address: radius.shared_address,
                nas_identifiers: radius.nas_identifiers,
            }),
            ClientKind::Radsec(radsec) => ClientFields::Radsec(radsec),
            ClientKind::Sdk => ClientFields::Sdk,
            ClientKind::Ldap(ldap) => ClientFields::Ldap(ldap),
            ClientKind::PrivacyIdea(plug_in) => ClientFields::PrivacyIdea(plug_in),
            ClientKind::Adfs(adfs) => ClientFields::Adfs(adfs),
            ClientKind::Web(web) => ClientFields::Web(web),
        };
        let (name, policy, pace) = (client.name.clone(), client.policy.clone(), client.pace);
        Self { id, name, policy, pace, fields }
    }

    /// The same client with the rules that it will have. The proposer may not know those of a shared policy.
    fn with_rules(&self, state: &State) -> Result<Self, Refusal> {
        let rules = match self.policy.shared {
            Some(id) => state.policy(id).ok_or(Refusal::PolicyUnknown)?.rules.clone(),
            None => self.policy.rules().tidied(),
        };
        let mut put = self.clone();
        put.policy.set_rules(rules);
        if let FirstFactor::UserSource(sources) = &mut put.policy.first_factor {
            *sources = state.user_sources();
        }
        Ok(put)
    }

    /// The secrets that it brings. An edit may keep the secret, or keep the earlier one for a while.
    pub(super) fn secrets(&self, state: &State) -> Vec<&Sealed> {
        let ClientFields::Radius(radius) = &self.fields else { return Vec::new() };
        let held = [Secret::ClientSecret(self.id), Secret::PreviousClientSecret(self.id)]
            .map(|it| state.secret(it));
        let previous = radius.previous_secret.iter().map(|previous| &previous.secret);
        previous.chain([&radius.secret]).filter(|secret| !held.contains(&Some(secret))).collect()
    }
}

/// An administrator's decisions about a client, for each protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientFields {
    /// RADIUS over UDP.
    Radius(RadiusFields),
    /// RADIUS over TLS.
    Radsec(RadsecClient),
    /// The API for programs.
    Sdk,
    /// LDAP.
    Ldap(LdapClient),
    /// privacyIDEA's protocol.
    PrivacyIdea(PrivacyIdeaClient),
    /// The API, from the adapter of an AD FS farm.
    Adfs(AdfsClient),
    /// One of the protocols of web applications.
    Web(WebClient),
}

impl ClientFields {
    /// What an accept carries, if the client speaks RADIUS.
    pub fn reply(&self) -> Option<&ReplyPolicy> {
        match self {
            Self::Radius(RadiusFields { reply, .. }) | Self::Radsec(RadsecClient { reply, .. }) => {
                Some(reply)
            }
            Self::Sdk | Self::Ldap(_) | Self::PrivacyIdea(_) | Self::Adfs(_) | Self::Web(_) => None,
        }
    }

    /// The same, to change it.
    pub fn reply_mut(&mut self) -> Option<&mut ReplyPolicy> {
        match self {
            Self::Radius(RadiusFields { reply, .. }) | Self::Radsec(RadsecClient { reply, .. }) => {
                Some(reply)
            }
            Self::Sdk | Self::Ldap(_) | Self::PrivacyIdea(_) | Self::Adfs(_) | Self::Web(_) => None,
        }
    }
}

/// An administrator's decisions about a RADIUS client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RadiusFields {
    /// The addresses from which it sends.
    pub addresses: Arc<[IpNet]>,
    /// The shared secret, sealed for the client's id.
    pub secret: Sealed,
    /// The shared secret before this one, while it is still valid.
    pub previous_secret: Option<PreviousSecret>,
    /// Whether Message-Authenticator is demanded.
    pub require_message_authenticator: Requirement,
    /// Whether Proxy-State without Message-Authenticator is refused.
    pub limit_proxy_state: Requirement,
    /// What an accept carries.
    pub reply: ReplyPolicy,
    /// Whether other clients may send from its addresses, with other secrets.
    pub shared_address: bool,
    /// Its requests carry one of these as NAS-Identifier. Empty: any, or none.
    pub nas_identifiers: Arc<[Arc<str>]>,
}

impl RadiusFields {
    /// A client with defaults for everything else.
    pub fn new(addresses: Arc<[IpNet]>, secret: Sealed) -> Self {
        Self {
            addresses,
            secret,
            previous_secret: None,
            require_message_authenticator: Requirement::Auto,
            limit_proxy_state: Requirement::Auto,
            reply: ReplyPolicy::default(),
            shared_address: false,
            nas_identifiers: [].into(),
        }
    }
}

impl PutClient {
    /// Checks those rules of `apply` whose refusals do not name their field.
    ///
    /// # Errors
    /// The first one that is broken.
    pub fn check_fields(&self, state: &State) -> Result<(), Violation> {
        check_browser_rules(&self.policy)?;
        if let Some(old) = self.policy.old_server.and_then(|old| state.directory(old.directory)) {
            check_passes_to(old, self)?;
        }
        let ClientFields::Web(web) = &self.fields else { return Ok(()) };
        web.check(&self.policy)?;
        // A client that is added twice is refused for its name.
        let mut others = state.clients().filter(|(id, it)| *id != self.id && it.name != self.name);
        others.try_for_each(|(_, other)| web.check_distinct(other))
    }
}

pub(super) fn store_client(
    state: &mut State,
    at: Moment,
    put: &PutClient,
    capabilities: RadiusCapabilities,
) -> Result<(), Refusal> {
    let put = &put.with_rules(state)?;
    check_text(&put.name, true, Text::ClientName)?;
    let others = || state.clients.iter().filter(|(id, _)| **id != put.id).map(|(_, other)| other);
    if others().any(|other| other.name == put.name) {
        return Err(Refusal::ClientExists(put.name.clone()));
    }
    let sources = put.policy.first_factor.sources();
    if let FirstFactor::Sources(chosen) = &put.policy.first_factor {
        check_count(chosen.len(), CLIENT_SOURCES_MAX, Countable::Sources)?;
    }
    let is_known = |source: &Source| match source {
        Source::Local => true,
        Source::Directory(id) => state.directories.contains_key(id),
    };
    if !sources.iter().all(is_known) {
        return Err(Refusal::DirectoryUnknown);
    }
    if put.policy.first_factor != FirstFactor::None && sources.is_empty() {
        return Err(Refusal::ClientMalformed);
    }
    if put.id == CONSOLE && !shows_both(&put.policy) {
        return Err(Refusal::ConsoleNeedsBoth);
    }
    let checks_password = put.policy.first_factor != FirstFactor::None;
    if put.id == PORTAL && !(checks_password && put.policy.require_user_match) {
        return Err(Refusal::PortalNeedsPassword);
    }
    if [CONSOLE, PORTAL].contains(&put.id) && !put.policy.allowed_groups.is_empty() {
        return Err(Refusal::BuiltInLimited);
    }
    check_policy(&put.policy, &put.fields)?;
    check_old_server(state, put)?;
    if !CLIENT_TIMEOUT_MS.contains(&put.pace.timeout_ms) || put.pace.rate_per_second == Some(0) {
        return Err(Refusal::ClientPace);
    }
    let kind = match &put.fields {
        ClientFields::Radius(radius) => {
            ClientKind::Radius(radius_client(radius, at, capabilities)?)
        }
        ClientFields::Radsec(radsec) => {
            check_certificate(&radsec.certificate)?;
            ClientKind::Radsec(radsec.clone())
        }
        ClientFields::Sdk => ClientKind::Sdk,
        ClientFields::Ldap(ldap) => ClientKind::Ldap(ldap_client(state, put, ldap)?),
        ClientFields::PrivacyIdea(plug_in) => {
            ClientKind::PrivacyIdea(privacyidea_client(put, plug_in)?)
        }
        ClientFields::Adfs(adfs) => ClientKind::Adfs(adfs_client(put, adfs)?),
        ClientFields::Web(_) if [CONSOLE, PORTAL].contains(&put.id) => {
            return Err(Refusal::ClientMalformed);
        }
        ClientFields::Web(web) => {
            web.check(&put.policy).map_err(web_refusal)?;
            ClientKind::Web(web.clone())
        }
    };
    others().try_for_each(|other| check_distinct(&kind, other))?;
    state.admit_client_secrets(put.id, &kind, at.now)?;
    let (name, mut policy, pace) = (put.name.clone(), put.policy.clone(), put.pace);
    Arc::make_mut(&mut policy.allowed_groups).sort_unstable();
    let client = Client { name, revision: at.index, policy, pace, kind, valid_since: None };
    state.insert_client(put.id, client);
    state.clients_revision = at.index;
    state.note_expiries(&put.policy.expiries);
    Ok(())
}

/// Whether each login shows both factors here. If something else could replace one of them, somebody
/// who may change a directory or a network could sign in as any administrator.
fn shows_both(policy: &ClientPolicy) -> bool {
    policy.first_factor != FirstFactor::None && !policy.has_waivers()
}

/// Checks the reply rules and the reply filter.
fn check_reply(reply: &ReplyPolicy) -> Result<(), Refusal> {
    check_count(reply.rules.len(), REPLY_RULES_MAX, Countable::ReplyRules)?;
    let bytes = reply.rules.iter().map(|rule| rule.attributes.len()).sum();
    check_count(bytes, REPLY_RULES_BYTES_MAX, Countable::ReplyBytes)?;
    for rule in reply.rules.iter() {
        rule.group.as_ref().map_or(Ok(()), |group| check_text(group, true, Text::Profile))?;
        if !is_valid_reply(&rule.attributes) {
            return Err(Refusal::ReplyRuleMalformed);
        }
    }
    check_count(reply.filter.attributes().len(), REPLY_FILTER_MAX, Countable::FilteredAttributes)
}

/// Checks how users log in there, and what their accepts carry.
pub(in crate::command) fn check_policy(
    policy: &ClientPolicy,
    fields: &ClientFields,
) -> Result<(), Refusal> {
    check_text(&policy.application, false, Text::Application)?;
    check_text(&policy.catalogue_entry, false, Text::Application)?;
    let networks = policy.trusted_networks.len();
    check_count(networks, TRUSTED_NETWORKS_MAX, Countable::TrustedNetworks)?;
    check_count(policy.denied_networks.len(), DENIED_NETWORKS_MAX, Countable::DeniedNetworks)?;
    check_count(policy.passkeys.models.len(), PASSKEY_MODELS_MAX, Countable::PasskeyModels)?;
    check_count(policy.allowed_groups.len(), ALLOWED_GROUPS_MAX, Countable::AllowedGroups)?;
    policy.allowed_groups.iter().try_for_each(|group| check_text(group, true, Text::Profile))?;
    fields.reply().map_or(Ok(()), check_reply)?;
    let can_end_eap = fields.reply().is_some() && policy.first_factor != FirstFactor::None;
    if !policy.eap.is_empty() && (!can_end_eap || has_doubles(&policy.eap)) {
        return Err(Refusal::ClientMalformed);
    }
    if let Some(rule) = &policy.disconnect {
        let has_secret = matches!(fields, ClientFields::Radius(_));
        let is_in_range = rule.port != 0 && rule.limit <= DISCONNECT_LIMIT_MAX;
        if !has_secret || !is_in_range || has_doubles(&rule.attributes) {
            return Err(Refusal::ClientMalformed);
        }
    }
    let groups = &policy.second_factor_of;
    check_count(groups.len(), FACTOR_GROUPS_MAX, Countable::FactorGroups)?;
    groups.iter().try_for_each(|(group, _)| check_text(group, true, Text::Profile))?;
    for demanded in groups.iter().map(|(_, demanded)| demanded).chain([&policy.second_factor]) {
        match demanded {
            SecondFactor::None if policy.first_factor == FirstFactor::None => {
                return Err(Refusal::NothingDemanded);
            }
            SecondFactor::Only(factors) if factors.is_empty() || has_doubles(factors) => {
                return Err(Refusal::ClientMalformed);
            }
            SecondFactor::None | SecondFactor::Any | SecondFactor::Only(_) => {}
        }
    }
    check_browser_rules(policy).map_err(|it| Refusal::BrowserPolicyInvalid(it.reason.into()))?;
    match policy.remembering {
        Some(rule) if !REMEMBERING_MS.contains(&rule.for_ms) => Err(Refusal::RememberingTooLong),
        _ => Ok(()),
    }
}

/// Checks that the old server can be asked, and that nothing lets its users in without it.
fn check_old_server(state: &State, put: &PutClient) -> Result<(), Refusal> {
    let Some(old) = put.policy.old_server else { return Ok(()) };
    let directory = state.directory(old.directory).ok_or(Refusal::DirectoryUnknown)?;
    check_passes_to(directory, put).map_err(|it| Refusal::OldServerInvalid(it.reason.into()))
}

/// Checks that the client can have `directory` as its old server.
fn check_passes_to(directory: &Directory, put: &PutClient) -> Result<(), Violation> {
    let invalid = |why: &str| Err(Violation::new("old_server", why));
    let speaks_radius = matches!(put.fields, ClientFields::Radius(_) | ClientFields::Radsec(_));
    if !matches!(directory.kind, DirectoryKind::Radius(_)) {
        invalid("the legacy MFA server must be a RADIUS directory")
    } else if put.id == CONSOLE || !(speaks_radius || put.id == PORTAL) {
        invalid(
            "only RADIUS applications and the portal can forward sign-ins to a legacy MFA server",
        )
    } else if !put.policy.require_user_match {
        invalid(
            "an application with a legacy MFA server must deny unknown users; otherwise they \
             would bypass MFA",
        )
    } else if put.policy.exemptions.unenrolled_until.is_some() {
        invalid(
            "an application with a legacy MFA server cannot also allow password-only sign-in \
             for users without a method",
        )
    } else {
        Ok(())
    }
}

fn check_browser_rules(policy: &ClientPolicy) -> Result<(), Violation> {
    if policy.remember_browser_ms > BROWSER_MS_MAX {
        let reason = "a browser can be remembered for at most 90 days";
        return Err(Violation::new("remember_browser_seconds", reason));
    }
    if policy.passkey_alone && policy.first_factor == FirstFactor::None {
        let reason = "a passkey can replace only a password that Watchword verifies";
        return Err(Violation::new("first_factor", reason));
    }
    Ok(())
}

fn web_refusal(violation: Violation) -> Refusal {
    Refusal::WebInvalid(violation.reason.into())
}

fn has_doubles<T: PartialEq>(items: &[T]) -> bool {
    let mut numbered = items.iter().enumerate();
    numbered.any(|(number, item)| items.iter().take(number).any(|one| one == item))
}

fn radius_client(
    radius: &RadiusFields,
    at: Moment,
    capabilities: RadiusCapabilities,
) -> Result<RadiusClient, Refusal> {
    check_count(radius.addresses.len(), CLIENT_ADDRESSES_MAX, Countable::Addresses)?;
    let names = &radius.nas_identifiers;
    check_count(names.len(), NAS_IDENTIFIERS_MAX, Countable::NasIdentifiers)?;
    names.iter().try_for_each(|name| check_text(name, true, Text::NasIdentifier))?;
    if radius.addresses.is_empty() || radius.secret.as_bytes().len() > SEALED_BYTES_MAX {
        return Err(Refusal::ClientMalformed);
    }
    match &radius.previous_secret {
        Some(previous) if previous.secret.as_bytes().len() > SEALED_BYTES_MAX => {
            return Err(Refusal::ClientMalformed);
        }
        Some(previous) if previous.until.ms_since(at.now) > PREVIOUS_SECRET_MS_MAX => {
            return Err(Refusal::PreviousSecretTooLong);
        }
        _ => {}
    }
    Ok(RadiusClient {
        // Compare ranges, not spellings: 10.0.0.1/8 and 10.0.0.0/8 are one.
        addresses: radius.addresses.iter().map(IpNet::trunc).collect(),
        secret: radius.secret.clone(),
        previous_secret: radius.previous_secret.clone(),
        require_message_authenticator: radius.require_message_authenticator,
        limit_proxy_state: radius.limit_proxy_state,
        reply: radius.reply.clone(),
        capabilities,
        shared_address: radius.shared_address,
        nas_identifiers: names.clone(),
    })
}

fn ldap_client(state: &State, put: &PutClient, ldap: &LdapClient) -> Result<LdapClient, Refusal> {
    let invalid = |why: &str| Err(Refusal::LdapClientInvalid(why.into()));
    check_count(ldap.addresses.len(), CLIENT_ADDRESSES_MAX, Countable::Addresses)?;
    check_count(ldap.lookup_accounts.len(), LOOKUP_ACCOUNTS_MAX, Countable::LookupAccounts)?;
    if ldap.addresses.is_empty() || [CONSOLE, PORTAL].contains(&put.id) {
        return Err(Refusal::ClientMalformed);
    }
    if ldap.burst_ms > BURST_MS_MAX {
        return invalid("an approval can be reused for additional binds for at most 60 seconds");
    }
    let speaks_ldap =
        |id| state.directory(id).is_some_and(|it| matches!(it.kind, DirectoryKind::Ldap(_)));
    let chosen: &[Source] = match &put.policy.first_factor {
        FirstFactor::Sources(sources) => sources,
        FirstFactor::None | FirstFactor::UserSource(_) => &[],
    };
    let has_directory = match *chosen {
        [Source::Local] => false,
        [Source::Directory(id)] if speaks_ldap(id) => true,
        _ => {
            return invalid(
                "an LDAP application requires exactly one primary authentication source: an LDAP \
         directory or local",
            );
        }
    };
    for account in ldap.lookup_accounts.iter() {
        match (account, has_directory) {
            (LookupAccount::Entry { dn, .. }, true) => {
                if dn.trim().is_empty() || dn.len() > LOOKUP_DN_BYTES_MAX {
                    return invalid("a service account name must be 1 to 1,024 bytes");
                }
            }
            (LookupAccount::User(_), false) => {}
            (LookupAccount::Entry { .. }, false) | (LookupAccount::User(_), true) => {
                return invalid(
                    "the service accounts belong to a different primary authentication source; \
                     specify them again",
                );
            }
        }
    }
    Ok(LdapClient { addresses: ldap.addresses.iter().map(IpNet::trunc).collect(), ..ldap.clone() })
}

fn privacyidea_client(
    put: &PutClient,
    PrivacyIdeaClient { addresses }: &PrivacyIdeaClient,
) -> Result<PrivacyIdeaClient, Refusal> {
    check_count(addresses.len(), CLIENT_ADDRESSES_MAX, Countable::Addresses)?;
    if addresses.is_empty() || [CONSOLE, PORTAL].contains(&put.id) {
        return Err(Refusal::ClientMalformed);
    }
    Ok(PrivacyIdeaClient { addresses: addresses.iter().map(IpNet::trunc).collect() })
}

fn adfs_client(put: &PutClient, adfs: &AdfsClient) -> Result<AdfsClient, Refusal> {
    let invalid = |why: &str| Err(Refusal::AdfsClientInvalid(why.into()));
    check_text(&adfs.host, true, Text::Address)?;
    if put.policy.first_factor != FirstFactor::None {
        return invalid(
            "primary authentication must be set to none because AD FS verifies the password",
        );
    }
    if put.policy.has_waivers() && !adfs.is_after_password {
        return invalid(
            "exemptions, trusted networks, remembered sign-ins and allowing unknown users would \
             grant access with only a username if AD FS calls Watchword before verifying the \
             password; remove these options, or confirm that AD FS always verifies the password \
             first",
        );
    }
    Ok(adfs.clone())
}

fn check_certificate(certificate: &ClientCertificate) -> Result<(), Refusal> {
    match certificate {
        ClientCertificate::Fingerprints(digests) => {
            check_count(digests.len(), TRUSTED_MAX, Countable::Trusted)?;
            if digests.is_empty() { Err(Refusal::CertificateMalformed) } else { Ok(()) }
        }
        ClientCertificate::Names { authorities, names } => {
            check_count(authorities.len(), TRUSTED_MAX, Countable::Trusted)?;
            check_count(names.len(), CLIENT_ADDRESSES_MAX, Countable::Addresses)?;
            names.iter().try_for_each(|name| check_text(name, true, Text::Address))?;
            let fits = authorities.iter().all(|authority| authority.len() <= KEY_BYTES_MAX);
            let is_whole = fits && !authorities.is_empty() && !names.is_empty();
            if is_whole { Ok(()) } else { Err(Refusal::CertificateMalformed) }
        }
    }
}

/// Checks that `other` is not recognised by the same address or certificate.
fn check_distinct(kind: &ClientKind, other: &Client) -> Result<(), Refusal> {
    let client = || other.name.clone();
    match (kind, &other.kind) {
        // The secrets are sealed, so the proposer checks that they differ.
        (ClientKind::Radius(new), ClientKind::Radius(held))
            if new.shares_addresses() || held.shares_addresses() =>
        {
            Ok(())
        }
        (
            ClientKind::Radius(RadiusClient { addresses: new, .. }),
            ClientKind::Radius(RadiusClient { addresses: held, .. }),
        )
        | (
            ClientKind::Ldap(LdapClient { addresses: new, .. }),
            ClientKind::Ldap(LdapClient { addresses: held, .. }),
        ) => match held.iter().find(|address| new.contains(address)) {
            Some(address) => {
                Err(Refusal::AddressTaken { address: address.to_string().into(), client: client() })
            }
            None => Ok(()),
        },
        (ClientKind::Radsec(new), ClientKind::Radsec(held))
            if overlap(&new.certificate, &held.certificate) =>
        {
            Err(Refusal::CertificateTaken(client()))
        }
        (ClientKind::Web(new), _) => new.check_distinct(other).map_err(web_refusal),
        _ => Ok(()),
    }
}

fn overlap(one: &ClientCertificate, other: &ClientCertificate) -> bool {
    use ClientCertificate::{Fingerprints, Names};
    match (one, other) {
        (Fingerprints(one), Fingerprints(other)) => one.iter().any(|it| other.contains(it)),
        (Names { names: one, .. }, Names { names: other, .. }) => {
            one.iter().any(|name| other.iter().any(|it| it.eq_ignore_ascii_case(name)))
        }
        _ => false,
    }
}

/// Checks that `actor` may change this client.
pub(in crate::command) fn authorize_for(
    client: ClientId,
    state: &State,
    actor: &Actor,
) -> Result<(), Refusal> {
    state.check_permission(actor, Permission::EditClients, None)?;
    match client {
        // Whoever says how administrators sign in could sign in as any of them.
        CONSOLE => state.check_permission(actor, Permission::EditAdministrators, None),
        // Whoever says how people sign in to the portal could sign in as any user.
        PORTAL => state.check_permission(actor, Permission::EditUsers, None),
        _ => Ok(()),
    }
}
