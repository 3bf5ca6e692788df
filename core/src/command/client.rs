//! Commands about clients.

use core::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use super::{
    Countable, EXACT_FEATURE_LEVEL, FIRST_FEATURE_LEVEL, Moment, Refusal, Text, check_count,
    check_text,
};
use crate::client::capabilities::AddressHabits;
use crate::client::reply_rule::is_sayable;
use crate::client::{
    CONSOLE, Client, ClientCertificate, ClientKind, ClientPolicy, Exemptions, FirstFactor, PORTAL,
    Pace, PreviousSecret, RadiusClient, RadiusHabits, Requirement, SecondFactor, Source,
};
use crate::factor::Factor;
use crate::id::ClientId;
use crate::limits::{
    CLIENT_ADDRESSES_MAX, CLIENT_SOURCES_MAX, CLIENT_TIMEOUT_MS, CLIENTS_MAX, FACTOR_GROUPS_MAX,
    KEY_BYTES_MAX, PREVIOUS_SECRET_MS_MAX, REMEMBERING_MS, REPLY_FILTER_MAX, REPLY_RULES_BYTES_MAX,
    REPLY_RULES_MAX, SEALED_BYTES_MAX, TRUSTED_MAX, TRUSTED_NETWORKS_MAX,
};
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;

/// A client to add, or the replacement for the one with this id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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

/// An administrator's decisions about a client, for each protocol.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientFields {
    /// RADIUS over UDP.
    Radius(RadiusFields),
    /// RADIUS over TLS.
    Radsec(ClientCertificate),
    /// The API for programs. From feature level 2 on.
    Sdk,
}

impl PutClient {
    /// The feature level from which nodes can read it.
    pub(super) fn feature_level(&self) -> u32 {
        let of_groups = self.policy.second_factor_of.iter().map(|(_, second)| second);
        let names_passkeys = of_groups.chain([&self.policy.second_factor]).any(
            |second| matches!(second, SecondFactor::Only(these) if these.contains(&Factor::Passkey)),
        );
        match self.fields {
            _ if names_passkeys => EXACT_FEATURE_LEVEL,
            ClientFields::Radius(_) | ClientFields::Radsec(_) => FIRST_FEATURE_LEVEL,
            ClientFields::Sdk => EXACT_FEATURE_LEVEL,
        }
    }
}

/// An administrator's decisions about a RADIUS client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
        }
    }
}

pub(super) fn add(state: &mut State, at: Moment, put: &PutClient) -> Result<(), Refusal> {
    if state.clients.contains_key(&put.id) {
        return Err(Refusal::IdTaken);
    }
    check_count(state.clients.len() + 1, CLIENTS_MAX, Countable::Clients)?;
    replace(state, at, put, RadiusHabits::default())
}

pub(super) fn edit(state: &mut State, at: Moment, put: &PutClient) -> Result<(), Refusal> {
    let client = state.client(put.id).ok_or(Refusal::ClientUnknown)?;
    let (habits, ranges) = match (&client.kind, &put.fields) {
        (ClientKind::Radius(old), ClientFields::Radius(new)) if is_same_holder(old, new) => {
            (old.habits, &*new.addresses)
        }
        _ => (RadiusHabits::default(), &[][..]),
    };
    let (old, revision) = (client.kind.clone(), client.revision);
    replace(state, at, put, habits)?;
    state.habits.retain(put.id, |address| ranges.iter().any(|range| range.contains(&address)));
    if state.is_exact() {
        let is_taken =
            state.client(put.id).is_some_and(|client| still_sends(&old, &client.kind, at.now));
        match is_taken {
            true if state.taken_since.contains_key(&put.id) => {}
            true => drop(state.taken_since.insert(put.id, revision)),
            false => drop(state.taken_since.insert(put.id, at.index)),
        }
    }
    Ok(())
}

/// Whether requests that a client sent as `old` still count for `new`: its secrets and addresses
/// are still valid, and the rules for signing are the same.
fn still_sends(old: &ClientKind, new: &ClientKind, now: Timestamp) -> bool {
    match (old, new) {
        (ClientKind::Radius(old), ClientKind::Radius(new)) => {
            let counts = |secret: &Sealed| new.secrets(now).any(|one| one == secret);
            let covers = |address: &IpNet| new.addresses.iter().any(|one| one.contains(address));
            old.secrets(now).all(counts)
                && old.addresses.iter().all(covers)
                && old.require_message_authenticator == new.require_message_authenticator
                && old.limit_proxy_state == new.limit_proxy_state
        }
        (ClientKind::Radsec(old), ClientKind::Radsec(new)) => old == new,
        (ClientKind::Sdk, ClientKind::Sdk) => true,
        (ClientKind::Radius(_) | ClientKind::Radsec(_) | ClientKind::Sdk, _) => false,
    }
}

/// Whether the client still has the habits that it showed under the old secret. Another secret may
/// belong to another device, unless the old one stays valid beside it.
fn is_same_holder(old: &RadiusClient, new: &RadiusFields) -> bool {
    let follows = new.previous_secret.as_ref().is_some_and(|one| one.secret == old.secret);
    follows || old.secret == new.secret
}

fn replace(
    state: &mut State,
    at: Moment,
    put: &PutClient,
    habits: RadiusHabits,
) -> Result<(), Refusal> {
    check_text(&put.name, true, Text::ClientName)?;
    let others = || state.clients.iter().filter(|(id, _)| **id != put.id).map(|(_, other)| other);
    if others().any(|other| other.name == put.name) {
        return Err(Refusal::ClientExists(put.name.clone()));
    }
    let sources = put.policy.first_factor.sources();
    check_count(sources.len(), CLIENT_SOURCES_MAX, Countable::Sources)?;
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
    check_policy(&put.policy)?;
    if !CLIENT_TIMEOUT_MS.contains(&put.pace.patience_ms) || put.pace.rate_per_second == Some(0) {
        return Err(Refusal::ClientPace);
    }
    let kind = match &put.fields {
        ClientFields::Radius(radius) => ClientKind::Radius(radius_client(radius, at, habits)?),
        ClientFields::Radsec(certificate) => {
            check_certificate(certificate)?;
            ClientKind::Radsec(certificate.clone())
        }
        ClientFields::Sdk => ClientKind::Sdk,
    };
    others().try_for_each(|other| check_distinct(&kind, other))?;
    let (name, policy, pace) = (put.name.clone(), put.policy.clone(), put.pace);
    let client = Client { name, revision: at.index, policy, pace, kind };
    state.clients.insert(put.id, Arc::new(client));
    state.clients_revision = at.index;
    Ok(())
}

/// Whether each login shows both factors here. If something else could replace one of them, somebody
/// who may change a directory or a network could sign in as any administrator.
fn shows_both(policy: &ClientPolicy) -> bool {
    let groups = policy.second_factor_of.iter().map(|(_, demanded)| demanded);
    let mut demanded = groups.chain([&policy.second_factor]);
    policy.first_factor != FirstFactor::None
        && demanded.all(|demanded| *demanded != SecondFactor::None)
        && policy.require_user_match
        && policy.trusted_networks.is_empty()
        && policy.remembering.is_none()
        && policy.exemptions == Exemptions::default()
}

/// Checks the reply rules and the reply filter.
fn check_reply(policy: &ClientPolicy) -> Result<(), Refusal> {
    check_count(policy.reply_rules.len(), REPLY_RULES_MAX, Countable::ReplyRules)?;
    let bytes = policy.reply_rules.iter().map(|rule| rule.attributes.len()).sum();
    check_count(bytes, REPLY_RULES_BYTES_MAX, Countable::ReplyBytes)?;
    for rule in policy.reply_rules.iter() {
        rule.group.as_ref().map_or(Ok(()), |group| check_text(group, true, Text::Profile))?;
        if !is_sayable(&rule.attributes) {
            return Err(Refusal::ReplyRuleMalformed);
        }
    }
    check_count(
        policy.reply_filter.attributes().len(),
        REPLY_FILTER_MAX,
        Countable::FilteredAttributes,
    )
}

/// Checks what does not depend on the client's protocol.
fn check_policy(policy: &ClientPolicy) -> Result<(), Refusal> {
    check_text(&policy.application, false, Text::Application)?;
    let networks = policy.trusted_networks.len();
    check_count(networks, TRUSTED_NETWORKS_MAX, Countable::TrustedNetworks)?;
    check_reply(policy)?;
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
    match policy.remembering {
        Some(rule) if !REMEMBERING_MS.contains(&rule.for_ms) => Err(Refusal::RememberingTooLong),
        _ => Ok(()),
    }
}

fn has_doubles(factors: &[Factor]) -> bool {
    let mut numbered = factors.iter().enumerate();
    numbered.any(|(number, factor)| factors.iter().take(number).any(|one| one == factor))
}

fn radius_client(
    radius: &RadiusFields,
    at: Moment,
    habits: RadiusHabits,
) -> Result<RadiusClient, Refusal> {
    check_count(radius.addresses.len(), CLIENT_ADDRESSES_MAX, Countable::Addresses)?;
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
        habits,
    })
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
        (ClientKind::Radius(new), ClientKind::Radius(held)) => {
            match held.addresses.iter().find(|address| new.addresses.contains(address)) {
                Some(address) => Err(Refusal::AddressTaken {
                    address: address.to_string().into(),
                    client: client(),
                }),
                None => Ok(()),
            }
        }
        (ClientKind::Radsec(new), ClientKind::Radsec(held)) if overlap(new, held) => {
            Err(Refusal::CertificateTaken(client()))
        }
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

pub(super) fn remove(state: &mut State, at: Moment, id: ClientId) -> Result<(), Refusal> {
    if state.clients.remove(&id).is_none() {
        return Err(Refusal::ClientUnknown);
    }
    state.taken_since.remove(&id);
    state.accesses.end_keys_of(id);
    state.habits.retain(id, |_| false);
    state.clients_revision = at.index;
    Ok(())
}

/// Adds to the habits of a client. The client's own revision stays, because no login under way
/// becomes wrong.
pub(super) fn learn(
    state: &mut State,
    at: Moment,
    id: ClientId,
    habits: RadiusHabits,
) -> Result<(), Refusal> {
    let radius = state.client_mut(id).and_then(Client::radius_mut).ok_or(Refusal::ClientUnknown)?;
    radius.habits = radius.habits.or(habits);
    state.clients_revision = at.index;
    Ok(())
}

/// Adds to the habits of one address, and of the client. Does nothing if requests that the client
/// sent at `revision` no longer count.
pub(super) fn learn_address(
    state: &mut State,
    at: Moment,
    (id, revision): (ClientId, u64),
    address: IpAddr,
    habits: RadiusHabits,
) -> Result<(), Refusal> {
    let client = state.client(id).ok_or(Refusal::ClientUnknown)?;
    let known = client.radius().ok_or(Refusal::ClientUnknown)?.habits;
    if state.still_takes(id, client, revision) {
        state.habits.learn(AddressHabits { client: id, address, habits, since: at.index });
        if known.or(habits) != known {
            learn(state, at, id, habits)?;
        }
    }
    Ok(())
}
