//! Reads from an Accounting-Request what the syslog server gets.

use std::net::{IpAddr, Ipv6Addr};

use watchword_auth::{AccountingRecord, AccountingUsage};
use watchword_base::{clock, text};
use watchword_core::client::AddressAttribute;
use watchword_core::gateway::GatewayIdentity;
use watchword_core::sha256::sha256;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Packet;

use super::client::KnownClient;
use super::gateway::NO_ADDRESSES;
use super::user_address::{binary_address, user_address};

/// RFC 6911 section 3.1.
const FRAMED_IPV6_ADDRESS: AttributeType = AttributeType(168);

/// `packet` must have proved the secret of `client`.
pub(super) fn read(
    packet: &Packet<'_>,
    datagram: &[u8],
    client: &KnownClient,
    gateway: GatewayIdentity,
    status: &'static str,
) -> AccountingRecord {
    let text_of = |kind| packet.first(kind).map(|value| text::sent(value).into_owned());
    let delay_seconds = packet.first_u32(AttributeType::ACCT_DELAY_TIME).unwrap_or_default();
    let address_attribute = client.policy.address_attribute.unwrap_or(AddressAttribute::USUAL);
    let usage = AccountingUsage {
        seconds: packet.first_u32(AttributeType::ACCT_SESSION_TIME),
        bytes_in: bytes(
            packet,
            AttributeType::ACCT_INPUT_OCTETS,
            AttributeType::ACCT_INPUT_GIGAWORDS,
        ),
        bytes_out: bytes(
            packet,
            AttributeType::ACCT_OUTPUT_OCTETS,
            AttributeType::ACCT_OUTPUT_GIGAWORDS,
        ),
    };
    AccountingRecord {
        digest: sha256(datagram),
        occurred: clock::now().minus_ms(u64::from(delay_seconds) * 1_000),
        status,
        application: client.name.to_string(),
        gateway,
        username: text_of(AttributeType::USER_NAME),
        session: text_of(AttributeType::ACCT_SESSION_ID),
        remote: user_address(packet, address_attribute),
        framed_address: framed_address(packet),
        framed_ipv6: framed_ipv6(packet),
        usage,
        terminate_cause: packet.first_u32(AttributeType::ACCT_TERMINATE_CAUSE),
    }
}

/// `gigawords` counts how often `octets` has wrapped around (RFC 2869 section 5.1).
fn bytes(packet: &Packet<'_>, octets: AttributeType, gigawords: AttributeType) -> Option<u64> {
    let high = packet.first_u32(gigawords).unwrap_or_default();
    Some((u64::from(high) << 32) | u64::from(packet.first_u32(octets)?))
}

fn framed_address(packet: &Packet<'_>) -> Option<IpAddr> {
    let value = packet.first(AttributeType::FRAMED_IP_ADDRESS)?;
    if NO_ADDRESSES.iter().any(|none| none == value) {
        return None;
    }
    binary_address(value)
}

fn framed_ipv6(packet: &Packet<'_>) -> Option<String> {
    if let Some(address) = packet.first(FRAMED_IPV6_ADDRESS).and_then(binary_address) {
        return Some(address.to_string());
    }
    // A reserved byte, the length in bits, and only as many bytes as that needs (RFC 3162 section 2.3).
    let [_, length @ 0..=128, prefix @ ..] = packet.first(AttributeType::FRAMED_IPV6_PREFIX)?
    else {
        return None;
    };
    let mut octets = [0; 16];
    octets.get_mut(..prefix.len())?.copy_from_slice(prefix);
    Some(format!("{}/{length}", Ipv6Addr::from(octets)))
}
