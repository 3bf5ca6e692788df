//! Translates a packet into a request to [`watchword_auth`], and its outcome into a reply. Decides
//! nothing.

use std::net::SocketAddr;
use std::sync::Arc;

use smol_str::ToSmolStr;
use watchword_core::client::{
    AddressAttribute, ClientPolicy, Exemptions, FirstFactor, GatewayMark, Source,
};
use watchword_core::id::{ClientId, RequestId};
use watchword_core::login::attempt::Asker;
use watchword_core::sha256::{Sha256, sha256};
use zeroize::Zeroizing;

use super::authenticity::{ConnectionId, SenderProof};
use super::client::KnownClient;
use super::user_address::{reported, user_address};
use super::{accept_attributes, gateway, state_attribute};
use watchword_auth as auth;
use watchword_auth::{Credential, Logins, Outcome, Relayed, RelayedReply, Requester, Session};
use watchword_base::random::{self, RandomError};
use watchword_base::{sender, text};
use watchword_radius::attribute::AttributeType;
use watchword_radius::mschap::{self, ErrorCode, MschapRequest};
use watchword_radius::packet::{Code, Packet};
use watchword_radius::password;
use watchword_radius::relay::{self, RelayError};
use watchword_radius::reply::Reply;
use watchword_radius::secret::Secret;
use watchword_radius::vendor;
use watchword_radius::writer::BuildError;

/// MS-CHAP-Response, MS-CHAP2-Response and MS-CHAP2-CPW: RFC 2548 sections 2.1.3, 2.3.2 and 2.3.4.
const MS_CHAP_RESPONSES: [u8; 3] = [1, 25, 27];
/// RFC 3748 section 4.2.
const EAP_FAILURE: u8 = 4;
/// The value of Prompt that hides what the user types (RFC 2869 section 5.10).
const NO_ECHO: u32 = 0;

/// Why a reply cannot be built.
#[derive(Debug, thiserror::Error)]
pub(super) enum BuildReplyError {
    /// It does not fit.
    #[error("the reply is too long")]
    Build(#[from] BuildError),
    /// The attributes from a directory cannot be written into the reply.
    #[error("cannot encode the directory's reply attributes")]
    Relay(#[from] RelayError),
    /// No salt can be drawn.
    #[error(transparent)]
    Random(#[from] RandomError),
}

/// What the packet says about a login. `None` if it is unsigned and contains no password or
/// anything in its place.
pub(super) fn read_request(
    packet: &Packet<'_>,
    client: &KnownClient,
    proof: &SenderProof,
    source: SocketAddr,
    logins: &Logins,
) -> Option<auth::Request> {
    // No user has an empty name, so such a login is refused.
    let username = text::sent(packet.first(AttributeType::USER_NAME).unwrap_or_default());
    let asks_directory = |source: &Source| matches!(source, Source::Directory(_));
    let credential = read_credential(packet, proof).or_else(|| {
        is_empty_answer(packet, client, logins).then(|| Credential::Typed(Zeroizing::default()))
    })?;
    let is_relayed = matches!(credential, Credential::Response { .. })
        || client.policy.first_factor.sources().iter().any(asks_directory)
        || client.policy.old_server.is_some();
    let address_attribute = client.policy.address_attribute.unwrap_or(AddressAttribute::USUAL);
    let station = user_address(packet, address_attribute);
    let mut policy = client.policy.clone();
    if !proof.is_protected {
        restrict_for_unsigned(&mut policy);
    }
    let (asker, revision) = (Asker::Client(client.id), client.revision);
    let requester = Requester { asker, revision, policy, timeout: client.timeout };
    let id = request_id(packet, client.id, proof.connection);
    let mut request = auth::Request::new(id, requester, &*username, credential);
    if is_relayed {
        request.relayed = Relayed::of_radius(relay::take_request(packet));
    }
    request.reply_policy = client.reply_policy.clone();
    request.session = session(packet, proof);
    request.challenge = state_attribute::read(packet).map(Into::into);
    request.gateway = Some(Arc::new(gateway::identity(packet, proof, source)));
    request.gateway_session = gateway::session(packet, client, proof, source).map(Arc::new);
    request.is_signed = proof.is_protected;
    // Only that attribute says where the user is. The client's own address does not.
    request.is_remote_signed = proof.is_protected && station.is_some();
    request.remote = station.map_or_else(|| source.ip().to_canonical().to_smolstr(), Into::into);
    if !client.policy.denied_networks.is_empty() {
        request.sender = source.ip().to_canonical().to_smolstr();
    }
    Some(request)
}

/// What the user shows: a password, or what CHAP, MS-CHAP or EAP have computed from one. In EAP,
/// the node cannot ask the user anything itself. `None` if there is nothing, and the request is
/// unsigned.
fn read_credential(packet: &Packet<'_>, proof: &SenderProof) -> Option<Credential> {
    if packet.first(AttributeType::EAP_MESSAGE).is_some() {
        return Some(Credential::Response { takes_challenge: false });
    }
    let hidden = packet.first(AttributeType::USER_PASSWORD);
    let clear = hidden.map(|hidden| password::reveal(hidden, &proof.secret, &packet.authenticator));
    if let Some(Ok(clear)) = clear {
        return Some(Credential::Typed(clear.into_bytes()));
    }
    let has_response = packet.first(AttributeType::CHAP_PASSWORD).is_some()
        || vendor::microsoft(packet).any(|sub| MS_CHAP_RESPONSES.contains(&sub.kind));
    match has_response {
        true => Some(Credential::Response { takes_challenge: true }),
        // Some clients leave out an empty password. Others, such as an RD Gateway, leave out a
        // password that they have checked. The request must be signed, so that nobody else can send
        // one in the client's name.
        false if !proof.is_signed => None,
        false if packet.first(AttributeType::STATE).is_some() => {
            Some(Credential::Typed(Zeroizing::default()))
        }
        false => Some(Credential::Nothing),
    }
}

/// Whether `packet` is the empty answer to a challenge of `client`, as in "approve, then press Enter". ocserv
/// sends it unsigned, with a User-Password of no bytes. That does not prove the secret, so the State must be ours.
pub(super) fn is_empty_answer(packet: &Packet<'_>, client: &KnownClient, logins: &Logins) -> bool {
    packet.first(AttributeType::USER_PASSWORD).is_some_and(<[u8]>::is_empty)
        && state_attribute::read(packet)
            .is_some_and(|token| logins.replies.has_issued(client.id, &token))
}

/// Tells gateways apart that share an address. Each request names its gateway (RFC 2865 section
/// 4.1, RFC 3162 section 2.1), but cloned gateways may differ in only one of these attributes.
pub(super) fn gateway_mark(packet: &Packet<'_>) -> GatewayMark {
    let names = [
        AttributeType::NAS_IDENTIFIER,
        AttributeType::NAS_IP_ADDRESS,
        AttributeType::NAS_IPV6_ADDRESS,
    ];
    let names = names.map(|kind| packet.first(kind).unwrap_or_default());
    if names.iter().all(|name| name.is_empty()) {
        return 0;
    }
    let mut hashed = Vec::with_capacity(packet.bytes().len());
    for name in names {
        hashed.push(name.len() as u8);
        hashed.extend(name);
    }
    sha256(hashed).first_chunk().copied().map_or(0, GatewayMark::from_be_bytes)
}

/// The id of a request. All copies of the request have the same id, at all nodes and also after
/// address translation. All other requests have another id: the NAS's authenticator is 128 random
/// bits, and the attributes that it protects are hashed with it.
pub fn request_id(packet: &Packet<'_>, client: ClientId, connection: ConnectionId) -> RequestId {
    const IDENTIFYING: [AttributeType; 6] = [
        AttributeType::USER_NAME,
        AttributeType::USER_PASSWORD,
        AttributeType::CHAP_PASSWORD,
        AttributeType::STATE,
        AttributeType::NAS_IP_ADDRESS,
        AttributeType::NAS_IDENTIFIER,
    ];
    // Hashing a dozen short parts one by one would take longer than joining them.
    let mut hashed = Vec::with_capacity(2 * packet.bytes().len());
    hashed.extend(client.0);
    hashed.extend(connection);
    hashed.push(packet.identifier);
    hashed.extend(packet.authenticator);
    for kind in IDENTIFYING {
        let value = packet.first(kind).unwrap_or_default();
        // The length before each value shows where the value ends. One byte is enough, because
        // values have at most 253 bytes.
        hashed.extend([kind.0, value.len() as u8]);
        hashed.extend(value);
    }
    for part in packet.all(AttributeType::EAP_MESSAGE) {
        hashed.extend([AttributeType::EAP_MESSAGE.0, part.len() as u8]);
        hashed.extend(part);
    }
    for sub in vendor::microsoft(packet) {
        hashed.extend([AttributeType::VENDOR_SPECIFIC.0, sub.kind, sub.value.len() as u8]);
        hashed.extend(sub.value);
    }
    RequestId(sha256(hashed).first_chunk().copied().unwrap_or_default())
}

/// The session that a NAS describes. If the NAS gives up on a request and sends another, it
/// describes the same session. `None` if the request is not protected, because anybody could have
/// written the description.
fn session(packet: &Packet<'_>, proof: &SenderProof) -> Option<Session> {
    /// Attributes that are new in each request.
    const PER_REQUEST: [AttributeType; 4] = [
        AttributeType::USER_PASSWORD,
        AttributeType::MESSAGE_AUTHENTICATOR,
        AttributeType::PROXY_STATE,
        AttributeType::EVENT_TIMESTAMP,
    ];
    // Many NASes send zero for each session.
    let says = |kind, zero: u8| {
        let value = packet.first(kind).unwrap_or_default();
        value.iter().any(|byte| *byte != zero)
    };
    let has_port = says(AttributeType::NAS_PORT, 0);
    let has_id = says(AttributeType::ACCT_SESSION_ID, b'0');
    let has_place = says(AttributeType::CALLING_STATION_ID, 0);
    // Otherwise the sessions of two users may look the same.
    if !proof.is_protected || !(has_id || has_place) {
        return None;
    }
    let (mut whole, mut place) = (Sha256::new(), Sha256::new());
    for attribute in packet.attributes().filter(|one| !PER_REQUEST.contains(&one.kind)) {
        let head = [attribute.kind.0, attribute.value.len() as u8];
        whole.update(head);
        whole.update(attribute.value);
        match (attribute.kind, reported(attribute.value)) {
            // A client that connects again has another port.
            (AttributeType::CALLING_STATION_ID, Some(station)) => place.update(station.as_bytes()),
            _ => {
                place.update(head);
                place.update(attribute.value);
            }
        }
    }
    // Some NASes send a word such as `unknown` for everybody.
    let station = packet.first(AttributeType::CALLING_STATION_ID).and_then(reported);
    let is_unique = has_id || (has_port && station.is_some_and(|it| sender::is_place(&it)));
    Some(Session { digest: whole.finalize(), place: place.finalize(), is_unique })
}

/// Makes the policy stricter, for a request that is not protected. An attacker who can change the
/// packet on the path must not avoid the passcode with a name that no user has.
fn restrict_for_unsigned(policy: &mut ClientPolicy) {
    policy.require_user_match = true;
    if policy.first_factor == FirstFactor::None {
        policy.exemptions = Exemptions::default();
    }
}

/// Builds the packet that tells the client the outcome.
pub(super) fn build_reply(
    buffer: &mut Vec<u8>,
    outcome: &Outcome,
    packet: &Packet<'_>,
    secret: &Secret,
) -> Result<(), BuildReplyError> {
    let granted;
    let (code, reply_attributes) = match outcome {
        Outcome::Accept { grant, .. } => {
            granted = accept_attributes::attributes(grant);
            (Code::AccessAccept, granted.as_slice())
        }
        Outcome::Challenge { .. } => (Code::AccessChallenge, &[][..]),
        Outcome::DirectoryChallenge { reply_attributes, .. } => (
            Code::AccessChallenge,
            reply_attributes.as_ref().map(RelayedReply::as_bytes).unwrap_or_default(),
        ),
        Outcome::Reject { reply_attributes, .. } => {
            let reply_attributes =
                reply_attributes.as_ref().map(RelayedReply::as_bytes).unwrap_or_default();
            return refuse(buffer, reply_attributes, packet, secret);
        }
    };
    let mut reply = Reply::start(buffer, code, packet);
    put_attributes(&mut reply, reply_attributes, packet, secret)?;
    if let Outcome::Challenge { token, prompt, seconds } = outcome {
        let seconds = u32::try_from(*seconds).unwrap_or(u32::MAX);
        reply.attributes.push_text(AttributeType::REPLY_MESSAGE, prompt)?;
        reply.attributes.push(AttributeType::STATE, token)?;
        reply.attributes.push_u32(AttributeType::SESSION_TIMEOUT, seconds)?;
        // The answer may contain a PIN, which PAM would show on the screen.
        reply.attributes.push_u32(AttributeType::PROMPT, NO_ECHO)?;
    }
    if let Outcome::DirectoryChallenge { token, .. } = outcome {
        reply.attributes.push(AttributeType::STATE, token)?;
    }
    reply.sign(secret)?;
    Ok(())
}

/// Builds an Access-Reject with the attributes `reply_attributes`, which come from a directory.
pub(super) fn refuse(
    buffer: &mut Vec<u8>,
    reply_attributes: &[u8],
    packet: &Packet<'_>,
    secret: &Secret,
) -> Result<(), BuildReplyError> {
    let mut reply = Reply::start(buffer, Code::AccessReject, packet);
    put_attributes(&mut reply, reply_attributes, packet, secret)?;
    // A client that speaks EAP needs an answer in EAP (RFC 3579 section 2.6.5).
    if let Some(eap) = packet.first(AttributeType::EAP_MESSAGE)
        && relay::first(reply_attributes, AttributeType::EAP_MESSAGE).is_none()
    {
        let identifier = eap.get(1).copied().unwrap_or_default();
        reply.attributes.push(AttributeType::EAP_MESSAGE, &[EAP_FAILURE, identifier, 0, 4])?;
    }
    // A client that speaks MS-CHAPv2 needs an error in MS-CHAPv2 (RFC 2548 section 2.1.5). It is
    // the same for all reasons, so that an attacker cannot learn from it which users may log in.
    if let Some(sent) = MschapRequest::read(vendor::microsoft(packet))
        && !mschap::has_error(reply_attributes)
    {
        let error = sent.login().error(ErrorCode::AuthenticationFailure, random::bytes()?);
        put_attributes(&mut reply, &error, packet, secret)?;
    }
    reply.sign(secret)?;
    Ok(())
}

pub(super) fn put_attributes(
    reply: &mut Reply<'_, '_>,
    reply_attributes: &[u8],
    packet: &Packet<'_>,
    secret: &Secret,
) -> Result<(), BuildReplyError> {
    if !reply_attributes.is_empty() {
        let salt = random::bytes()?;
        relay::put_reply(
            reply_attributes,
            &mut reply.attributes,
            secret,
            &packet.authenticator,
            salt,
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use watchword_radius::request::Request;

    use super::*;

    /// A retry may reach a node of another release, and marks are stored.
    #[test]
    fn request_ids_and_gateway_marks_never_change() {
        let mut buffer = Vec::new();
        let mut request = Request::access(&mut buffer, 9, [3; 16], true);
        for (kind, value) in [
            (AttributeType::NAS_IDENTIFIER, "vpn"),
            (AttributeType::EAP_MESSAGE, "ab"),
            (AttributeType::USER_NAME, "jo"),
            (AttributeType::STATE, "s"),
        ] {
            request.attributes.push_text(kind, value).expect("fits");
        }
        request.attributes.push_vendor(311, 11, b"c").expect("fits");
        let (bytes, _) = request.sign(&Secret::of_radsec());
        let packet = Packet::parse(bytes).expect("well formed");
        let id = request_id(&packet, ClientId([7; 16]), [0; 16]);
        assert_eq!(u128::from_be_bytes(id.0), 0xa29e_3ca5_6922_89b3_1409_255c_2035_9075);
        assert_eq!(gateway_mark(&packet), 0x89bc_5e84_47df_ff13);
    }
}
