//! Which reply attributes can have only one value. A gateway that gets two takes the first, the last or neither.
//!
//! Dictionaries do not say this. What is not known here counts as a list, because a lost group or route would
//! break sign-ins that work.

use super::reply_rule::{AttributeId, VENDOR_SPECIFIC, split};

/// At most once in an Access-Accept: RFC 2865 section 5.44, RFC 2869 section 5.19, RFC 3162 section 3, RFC 4675
/// section 3 and RFC 5607 section 10.
const STANDARD: &[u8] = &[
    1, 6, 7, 8, 9, 10, 12, 15, 16, 19, 20, 23, 27, 28, 29, 34, 35, 36, 37, 39, 57, 59, 62, 63, 85,
    88, 96, 100, 133, 134, 135, 136,
];
/// Tunnel-Type, Tunnel-Medium-Type and Tunnel-Private-Group-Id, which assign a VLAN (RFC 3580 section 3.31).
const VLAN: [u8; 3] = [64, 65, 81];
/// The highest tag (RFC 2868 section 3.1).
const TAG_MAX: u8 = 0x1f;
/// A Cisco ASA takes its group policy from a Class that begins with `OU=`. Any other Class is a list.
const CLASS: u8 = 25;

/// Roles, policies, VLANs and addresses, by vendor. Numbers need no entry.
const OF_VENDORS: &[(u32, &[u8])] = &[
    (9, &[37, 38]),                                         // Cisco
    (11, &[24, 25, 27, 40, 62]),                            // HP
    (311, &[28, 29, 30, 31]),                               // Microsoft
    (2636, &[1, 31, 32, 33, 34, 49, 50]),                   // Juniper
    (3076, &[5, 6, 7, 8, 25, 27, 28, 73, 85, 86, 87, 219]), // Cisco ASA
    (3224, &[2, 4, 5, 6, 7]),                               // NetScreen
    (3375, &[5]),                                           // F5
    (12356, &[2, 6, 30]),                                   // Fortinet
    (14122, &[4, 9]),                                       // WISPr
    (14179, &[5, 6, 11]),                                   // Airespace
    (14823, &[1, 4, 9, 23, 43]),                            // Aruba
    (14988, &[3, 8, 10]),                                   // MikroTik
    (17163, &[1]),                                          // Riverbed
    (25461, &[1, 3]),                                       // Palo Alto
    (30065, &[3, 10]),                                      // Arista
];

/// The attributes of Cisco, Zyxel, Juniper and Arista that hold `protocol:name=value`.
const PAIRS: [(u32, u8); 4] = [(9, 1), (890, 3), (2636, 52), (30065, 1)];
/// The names in them that have one value.
const PAIR_NAMES: &[&str] = &[
    "addr-pool",
    "autocmd",
    "ciscosecure-defined-acl",
    "cli-view-name",
    "device-traffic-class",
    "interface-template-name",
    "priv-lvl",
    "security-group-tag",
    "tunnel-private-group-id",
    "url-redirect",
    "url-redirect-acl",
    "user-vpn-group",
    "vrf-id",
];

/// Something that has one value in a reply.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Setting {
    /// A whole attribute.
    Attribute(AttributeId),
    /// This name in a vendor's attribute-value pairs.
    Pair(u32, &'static str),
}

impl Setting {
    /// Whether its value may begin with a tag.
    pub(super) fn is_tagged(self) -> bool {
        matches!(self, Self::Attribute(AttributeId::Standard(kind)) if VLAN.contains(&kind))
    }

    /// Whether such a `value` does.
    pub(super) fn has_tag(value: &[u8]) -> bool {
        matches!(value.first(), Some(1..=TAG_MAX))
    }
}

/// What an attribute sets. Empty: it is an item of a list.
pub(super) fn settings_of(kind: u8, value: &[u8]) -> Vec<Setting> {
    if kind == VENDOR_SPECIFIC
        && let Some((vendor, data)) = value.split_first_chunk()
    {
        let vendor = u32::from_be_bytes(*vendor);
        let parts = split(data).unwrap_or_default().into_iter();
        return parts.filter_map(|(kind, value)| vendor_setting(vendor, kind, value)).collect();
    }
    let is_group_policy =
        kind == CLASS && value.get(..3).is_some_and(|start| start.eq_ignore_ascii_case(b"OU="));
    if STANDARD.contains(&kind) || VLAN.contains(&kind) || is_group_policy {
        return vec![Setting::Attribute(AttributeId::Standard(kind))];
    }
    Vec::new()
}

fn vendor_setting(vendor: u32, kind: u8, value: &[u8]) -> Option<Setting> {
    if PAIRS.contains(&(vendor, kind)) {
        // A `*` in place of `=` marks a pair as optional.
        let name = value.split(|byte| b"=*".contains(byte)).next()?;
        let name = name.rsplit(|byte| *byte == b':').next()?.trim_ascii();
        let known = PAIR_NAMES.iter().find(|known| known.as_bytes().eq_ignore_ascii_case(name))?;
        return Some(Setting::Pair(vendor, known));
    }
    // No text and no address begins with a zero, so this is a level, a VLAN or a limit.
    let is_number = matches!(value, [0, _, _, _]);
    let is_listed =
        OF_VENDORS.iter().any(|(known, kinds)| *known == vendor && kinds.contains(&kind));
    (is_number || is_listed).then_some(Setting::Attribute(AttributeId::Vendor { vendor, kind }))
}
