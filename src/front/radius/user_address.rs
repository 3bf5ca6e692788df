//! Reads where the user is: from Calling-Station-Id, or from the attribute that the client names.

use std::net::IpAddr;

use watchword_base::{sender, text};
use watchword_core::client::AddressAttribute;
use watchword_core::client::reply_rule::AttributeId;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Packet;
use watchword_radius::vendor::VendorSpecific;

/// What `attribute` says in this packet. `None` if it is missing or empty. No other attribute stands in
/// for it: a client that has one of its own may send anything in the usual one.
pub(super) fn user_address(packet: &Packet<'_>, attribute: AddressAttribute) -> Option<String> {
    let value = match attribute.id {
        AttributeId::Standard(kind) => packet.first(AttributeType(kind))?,
        AttributeId::Vendor { vendor, kind } => {
            let all = packet.all(AttributeType::VENDOR_SPECIFIC).filter_map(VendorSpecific::parse);
            all.filter(|one| one.vendor == vendor).find_map(|one| one.first(kind))?
        }
    };
    if !attribute.is_binary {
        return reported(value);
    }
    Some(binary_address(value)?.to_canonical().to_string())
}

/// The address in a value of 4 or 16 bytes.
pub(super) fn binary_address(value: &[u8]) -> Option<IpAddr> {
    let v4 = <[u8; 4]>::try_from(value).map(IpAddr::from);
    v4.or_else(|_| <[u8; 16]>::try_from(value).map(IpAddr::from)).ok()
}

/// The address in a value that is text. `None` if it is empty.
pub(super) fn reported(value: &[u8]) -> Option<String> {
    Some(sender::reported(&text::sent(value))).filter(|address| !address.is_empty())
}
