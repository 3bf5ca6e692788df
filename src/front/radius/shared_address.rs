//! Tells clients apart that send from one address, as behind a load balancer.
//!
//! The secret decides first, because only the secret proves anything. The NAS-Identifier decides
//! among clients that fit equally well. If two still do, the packet is dropped: a guess could apply
//! the wrong policy, and would use up the user's passcode.
//!
//! What a client demands of its requests plays no part here. Otherwise a request that lacks a
//! signature would go to whichever client does without one.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::sync::Arc;

use watchword_base::{clock, text};
use watchword_radius::attribute::AttributeType;
use watchword_radius::authenticator::MessageAuthenticator;
use watchword_radius::packet::{Code, Packet};
use watchword_radius::secret::Secret;

use super::authenticity::Plausibility;
use super::client::{Candidate, KnownClient};
use super::drop_cause::DropCause;

/// What a packet shows about a secret.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    /// It was made with another one.
    Against,
    /// Nothing, as in unsigned CHAP. Or something that a wrong secret shows now and then, too.
    Weak,
    /// It was made with this one.
    Strong,
}

/// How the NAS-Identifier of a packet fits a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NameFit {
    /// The client has only others.
    Other,
    /// The client has none.
    Any,
    /// The client has this one.
    Named,
}

/// Chooses the client that has sent `packet`. The caller must still check that it is authentic.
pub(super) fn choose(
    packet: &Packet<'_>,
    candidates: &[Candidate],
) -> Result<Arc<KnownClient>, DropCause> {
    if let [Candidate { client, .. }] = candidates
        && client.nas_identifiers.is_empty()
    {
        return Ok(client.clone());
    }
    let (name, now) = (nas_identifier(packet), clock::now());
    let rank = |Candidate { client, prefix_len }: &Candidate| {
        let shown = client.secrets(now).map(|secret| Evidence::of(packet, secret)).max();
        let evidence = shown.unwrap_or(Evidence::Weak);
        // The smaller range wins only among clients that certainly have the same secret.
        let prefix_len = (evidence == Evidence::Strong).then_some(*prefix_len);
        (evidence, NameFit::of(&name, client), prefix_len)
    };
    let mut ranked: Vec<_> = candidates.iter().map(|it| (rank(it), &it.client)).collect();
    ranked.sort_by_key(|(rank, _)| Reverse(*rank));
    match ranked.as_slice() {
        [] => Err(DropCause::UnknownClient),
        // The caller's check then names the cause. And Status-Server is no login, so any client will do.
        [((Evidence::Against, ..), client), ..] => Ok(Arc::clone(client)),
        [(_, client), ..] if packet.code == Code::StatusServer => Ok(Arc::clone(client)),
        [((_, NameFit::Other, _), _), ..] => Err(DropCause::UnknownNasIdentifier),
        [(best, _), (next, _), ..] if best == next => Err(DropCause::AmbiguousClient),
        [(_, client), ..] => Ok(Arc::clone(client)),
    }
}

/// The name that the gateway gives itself, or an empty one. Some gateways pad it.
pub(super) fn nas_identifier<'a>(packet: &'a Packet<'_>) -> Cow<'a, str> {
    let mut name = packet.first(AttributeType::NAS_IDENTIFIER).unwrap_or_default();
    while let [b'\0' | b' ', rest @ ..] | [rest @ .., b'\0' | b' '] = name {
        name = rest;
    }
    text::sent(name)
}

/// Whether `packet` was certainly made with `secret`.
pub(super) fn proves_secret(packet: &Packet<'_>, secret: &Secret) -> bool {
    Evidence::of(packet, secret) == Evidence::Strong
}

impl Evidence {
    fn of(packet: &Packet<'_>, secret: &Secret) -> Self {
        if packet.code == Code::AccountingRequest {
            let is_valid = packet.request_authenticator_is_valid(secret);
            return if is_valid { Self::Strong } else { Self::Against };
        }
        let hidden = packet.first(AttributeType::USER_PASSWORD).unwrap_or_default();
        match packet.message_authenticator(secret) {
            MessageAuthenticator::Valid => Self::Strong,
            MessageAuthenticator::Invalid => Self::Against,
            MessageAuthenticator::Absent if hidden.is_empty() => Self::Weak,
            MessageAuthenticator::Absent => match Plausibility::under(secret, hidden, packet) {
                Plausibility::Unicode => Self::Strong,
                Plausibility::Typed => Self::Weak,
                Plausibility::Random => Self::Against,
            },
        }
    }
}

impl NameFit {
    fn of(name: &str, client: &KnownClient) -> Self {
        match &*client.nas_identifiers {
            [] => Self::Any,
            names if names.iter().any(|one| one.eq_ignore_ascii_case(name)) => Self::Named,
            _ => Self::Other,
        }
    }
}
