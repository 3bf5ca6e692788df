//! Translates what a device shows inside EAP into a request to [`watchword_auth`], and a grant into
//! the attributes of the accept.
//!
//! The packet around it only describes the gateway and the device. Its name and anything in place of a
//! password are left out: the device can write what it likes there.

use std::sync::Arc;

use watchword_auth::{Credential, Grant, Logins, Relayed, Request, Session};
use watchword_base::sender;
use watchword_core::client::PasscodeInput;
use watchword_core::gateway::SessionAttribute;
use watchword_core::id::RequestId;
use watchword_core::sha256::{Sha256, sha256};
use watchword_eap::{Claim, Keys};
use watchword_radius::attribute::{ATTRIBUTE_HEADER_BYTES, Attribute, AttributeType};
use watchword_radius::packet::Packet;
use watchword_radius::{relay, vendor};
use zeroize::Zeroizing;

use super::Round;
use crate::accept_attributes;
use crate::authenticity::SenderProof;
use crate::client::KnownClient;
use crate::translate::read_request;

/// Microsoft's attributes that answer MS-CHAPv2: the keys, their policy and types, and the proof (RFC
/// 2548). Inside a tunnel, they are not for the gateway.
const OF_INNER_METHOD: [u8; 6] = [7, 8, 12, 16, 17, 26];

/// The accept has its own name and EAP packet, and no text beside EAP (RFC 3579 section 2.6.5).
const NOT_IN_ACCEPT: [AttributeType; 3] =
    [AttributeType::USER_NAME, AttributeType::EAP_MESSAGE, AttributeType::REPLY_MESSAGE];

/// Attributes that differ between the rounds of a handshake, or between two attempts of one device.
const PER_ROUND: [AttributeType; 6] = [
    AttributeType::USER_NAME,
    AttributeType::EAP_MESSAGE,
    AttributeType::STATE,
    AttributeType::MESSAGE_AUTHENTICATOR,
    AttributeType::PROXY_STATE,
    AttributeType::EVENT_TIMESTAMP,
];

/// The login of `claim`, which `round` has completed. `None` if RADIUS cannot carry its name.
pub(super) fn request(
    id: RequestId,
    claim: &Claim,
    client: &KnownClient,
    round: Round<'_>,
    logins: &Logins,
) -> Option<Request> {
    // A request with EAP is dropped unless it is signed, or has come over TLS.
    let (secret, connection) = (client.secret.clone(), [0; 16]);
    let proof =
        SenderProof { secret, is_signed: true, is_protected: true, is_certain: true, connection };
    let mut request = read_request(&round.packet, client, &proof, round.source, logins)?;
    let mut relayed = user_name(&claim.sent_name)?;
    relayed.extend_from_slice(&relay::only(&relay::take_request(&round.packet), is_description));
    request.credential = match &claim.credential {
        watchword_eap::Credential::Text(typed) => Credential::Typed(typed.clone()),
        watchword_eap::Credential::Mschapv2(login) => {
            relayed.extend(login.to_attributes());
            Credential::Response { takes_challenge: false }
        }
    };
    request.username = claim.name.as_str().into();
    request.id = id;
    if let Some(description) = &mut request.gateway_session {
        Arc::make_mut(description).set(SessionAttribute::UserName, &claim.sent_name);
    }
    request.relayed = Relayed::of_radius(relayed);
    request.session = session(&round.packet, &request);
    request.challenge = None;
    // Most devices answer each prompt with the password that they have stored.
    request.cannot_prompt = client.policy.passcode_input != PasscodeInput::Challenge;
    request.may_restart = true;
    Some(request)
}

/// What the accept tells the gateway besides the keys. It needs the name, because it has seen only
/// the outer one (RFC 3579 section 3).
pub(super) fn granted(grant: &Grant, name: &[u8]) -> Zeroizing<Vec<u8>> {
    let is_for_gateway = |attribute: &Attribute<'_>| {
        let mut microsoft = vendor::microsoft_in(std::iter::once(*attribute));
        let is_inner = microsoft.any(|sub| OF_INNER_METHOD.contains(&sub.kind));
        !NOT_IN_ACCEPT.contains(&attribute.kind) && !is_inner
    };
    let others = relay::only(&accept_attributes::attributes(grant), is_for_gateway);
    Zeroizing::new([&user_name(name).unwrap_or_default()[..], &others[..]].concat())
}

/// All attributes of the accept.
pub(super) fn with_keys(granted: &[u8], keys: &Keys) -> Zeroizing<Vec<u8>> {
    Zeroizing::new([granted, &keys.to_attributes()[..]].concat())
}

/// The attribute User-Name, in the form of [`relay`].
fn user_name(name: &[u8]) -> Option<Vec<u8>> {
    let length = u8::try_from(name.len() + ATTRIBUTE_HEADER_BYTES).ok()?;
    (!name.is_empty()).then(|| [&[AttributeType::USER_NAME.0, length], name].concat())
}

/// Whether a directory may see this attribute of the outer packet.
fn is_description(attribute: &Attribute<'_>) -> bool {
    let of_login = [
        AttributeType::USER_NAME,
        AttributeType::EAP_MESSAGE,
        AttributeType::CHAP_PASSWORD,
        AttributeType::CHAP_CHALLENGE,
    ];
    let mut microsoft = vendor::microsoft_in(std::iter::once(*attribute));
    !of_login.contains(&attribute.kind) && microsoft.next().is_none()
}

/// The session that stays the same when the device begins again. It may do so at another access
/// point, so its own address alone says which question to its user the new login continues.
fn session(packet: &Packet<'_>, outer: &Request) -> Option<Session> {
    let is_unique = outer.session.as_ref()?.is_unique;
    let mut hash = Sha256::new();
    for attribute in packet.attributes().filter(|one| !PER_ROUND.contains(&one.kind)) {
        hash.update([attribute.kind.0, attribute.value.len() as u8]);
        hash.update(attribute.value);
    }
    let digest = hash.finalize();
    let place = match outer.is_remote_signed && sender::is_place(&outer.remote) {
        true => sha256(outer.remote.as_bytes()),
        false => digest,
    };
    Some(Session { digest, place, is_unique })
}
