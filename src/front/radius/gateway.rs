//! Reads what a request says about its gateway, and about the session there.

use std::net::{IpAddr, SocketAddr};

use smol_str::SmolStr;
use watchword_auth::{FirstRequest, ReceivedReport, SecretAge};
use watchword_base::clock;
use watchword_base::output::escaped;
use watchword_core::gateway::{
    AccountingEvent, GatewayIdentity, GatewayReport, RadiusGateway, SessionAttribute,
    SessionDescription, ShownSecret, SignInKey,
};
use watchword_core::id::RequestId;
use watchword_core::sha256::sha256;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::{Code, Packet};
use watchword_radius::vendor::{CISCO_AV_PAIR, VENDOR_CISCO, VendorSpecific};

use super::authenticity::SenderProof;
use super::client::KnownClient;
use super::shared_address::nas_identifier;
use super::user_address::binary_address;

/// What gateways send as Framed-IP-Address while the user has none (RFC 2865 section 5.8).
pub(super) const NO_ADDRESSES: [[u8; 4]; 3] = [[0; 4], [255; 4], [255, 255, 255, 254]];

/// The gateway of `client` that sends from `source`.
pub(super) fn gateway(client: &KnownClient, source: SocketAddr) -> RadiusGateway {
    RadiusGateway { client: client.id, address: source.ip().to_canonical() }
}

/// Which gateway has sent `packet`. What it says about itself counts only if nobody without the shared
/// secret can have written it.
pub(super) fn identity(
    packet: &Packet<'_>,
    proof: &SenderProof,
    source: SocketAddr,
) -> GatewayIdentity {
    // The authenticator of an Accounting-Request covers all its attributes.
    if !proof.is_protected && packet.code != Code::AccountingRequest {
        return GatewayIdentity::at(source.ip());
    }
    let v4 = packet.first(AttributeType::NAS_IP_ADDRESS).and_then(binary_address);
    let nas_address = v4
        .filter(|address| !address.is_unspecified())
        .or_else(|| packet.first(AttributeType::NAS_IPV6_ADDRESS).and_then(binary_address));
    GatewayIdentity::claiming(source.ip(), &claimed_name(packet), nas_address)
}

/// What the sender calls itself. It is escaped here, so that the name which people see is the one that a
/// filter finds.
pub(super) fn claimed_name(packet: &Packet<'_>) -> SmolStr {
    GatewayIdentity::stored_name(&escaped(&nas_identifier(packet)))
}

/// Where a packet has come from.
#[derive(Clone, Copy)]
pub(super) struct Origin {
    /// The gateway.
    pub(super) source: SocketAddr,
    /// The load balancer that has passed it on, or the virtual IP address that it was sent to.
    pub(super) via: Option<IpAddr>,
}

/// What an authentic packet shows about its gateway.
pub(super) fn report(
    packet: &Packet<'_>,
    client: &KnownClient,
    proof: &SenderProof,
    origin: Origin,
) -> GatewayReport {
    let secret = proof.age_of_secret(packet, client).and_then(|age| {
        let was_previous = age == SecretAge::Previous;
        let known = if was_previous { client.previous_fingerprint } else { client.fingerprint };
        Some(ShownSecret { fingerprint: known?, was_previous })
    });
    let mut report = GatewayReport {
        via: origin.via,
        secret,
        is_accounting: packet.code == Code::AccountingRequest,
        ..GatewayReport::of(gateway(client, origin.source))
    };
    // Status-Server often carries a text such as "Status Check" in place of the name.
    if proof.is_protected && packet.code == Code::AccessRequest {
        report.name = claimed_name(packet);
    }
    report
}

/// What a drill needs to know of the Access-Request `id`, which begins a sign-in.
pub(super) fn first_request(
    packet: &Packet<'_>,
    id: RequestId,
    client: &KnownClient,
    source: SocketAddr,
) -> FirstRequest {
    let name = packet.first(AttributeType::USER_NAME).unwrap_or_default();
    let user =
        sha256(name.to_ascii_lowercase()).first_chunk().copied().map_or(0, u64::from_be_bytes);
    FirstRequest {
        key: SignInKey { gateway: gateway(client, source), user },
        id,
        timeout: client.timeout,
        is_from_proxy: packet.first(AttributeType::PROXY_STATE).is_some(),
    }
}

/// The session that an Access-Request is for. `None`: its application does not use Disconnect.
pub(super) fn session(
    packet: &Packet<'_>,
    client: &KnownClient,
    proof: &SenderProof,
    source: SocketAddr,
) -> Option<SessionDescription> {
    client.policy.disconnect.as_ref()?;
    let mut description = named(packet, source);
    // With EAP, the device may have another name inside the tunnel.
    if packet.first(AttributeType::EAP_MESSAGE).is_none() {
        description.set(SessionAttribute::UserName, packet.first(AttributeType::USER_NAME)?);
    }
    // Otherwise somebody on the path could put another user's session here.
    if proof.is_protected {
        add_details(&mut description, packet);
    }
    Some(description)
}

/// What an Accounting-Request reports. `None`: its application does not use Disconnect, or it is not about
/// sessions.
pub(super) fn accounting_report(
    packet: &Packet<'_>,
    client: &KnownClient,
    source: SocketAddr,
) -> Option<ReceivedReport> {
    client.policy.disconnect.as_ref()?;
    let event = match packet.first_u32(AttributeType::ACCT_STATUS_TYPE)? {
        1 => AccountingEvent::Start,
        2 => AccountingEvent::Stop,
        3 => AccountingEvent::Interim,
        7 | 8 => AccountingEvent::Restart,
        _ => return None,
    };
    let mut description = named(packet, source);
    add_details(&mut description, packet);
    // In an Access-Request, this is only a wish.
    if let Some(address) = packet.first(AttributeType::FRAMED_IP_ADDRESS)
        && !NO_ADDRESSES.iter().any(|none| none == address)
    {
        description.set(SessionAttribute::FramedAddress, address);
    }
    let delay_seconds = packet.first_u32(AttributeType::ACCT_DELAY_TIME).unwrap_or_default();
    let occurred = clock::now().minus_ms(u64::from(delay_seconds) * 1_000);
    Some(ReceivedReport { client: client.id, event, description, occurred })
}

fn named(packet: &Packet<'_>, source: SocketAddr) -> SessionDescription {
    let mut description =
        SessionDescription { gateway: source.ip().to_canonical(), values: Vec::new() };
    let name = packet.first(AttributeType::USER_NAME).unwrap_or_default();
    description.set(SessionAttribute::EapIdentity, name);
    description
}

fn add_details(description: &mut SessionDescription, packet: &Packet<'_>) {
    let nas_address = packet
        .first(AttributeType::NAS_IP_ADDRESS)
        .or_else(|| packet.first(AttributeType::NAS_IPV6_ADDRESS));
    let details = [
        (SessionAttribute::SessionId, packet.first(AttributeType::ACCT_SESSION_ID)),
        (SessionAttribute::AuditSessionId, audit_session_id(packet)),
        (SessionAttribute::CallingStation, packet.first(AttributeType::CALLING_STATION_ID)),
        (SessionAttribute::NasAddress, nas_address),
        (SessionAttribute::NasIdentifier, packet.first(AttributeType::NAS_IDENTIFIER)),
    ];
    for (attribute, value) in details {
        value.into_iter().for_each(|value| description.set(attribute, value));
    }
}

fn audit_session_id<'a>(packet: &Packet<'a>) -> Option<&'a [u8]> {
    let vendors = packet.all(AttributeType::VENDOR_SPECIFIC).filter_map(VendorSpecific::parse);
    let cisco =
        vendors.filter(|it| it.vendor == VENDOR_CISCO).filter_map(VendorSpecific::sub_attributes);
    let mut pairs = cisco.flatten().filter(|sub| sub.kind == CISCO_AV_PAIR).map(|sub| sub.value);
    pairs.find(|pair| pair.starts_with(b"audit-session-id="))
}
