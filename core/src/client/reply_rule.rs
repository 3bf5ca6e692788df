//! RADIUS attributes that a client's Access-Accept carries in addition, by group.
//!
//! ```text
//!   a RADIUS target's Access-Accept ── ReplyFilter ──┐
//!                                                    ├── the client's Access-Accept
//!   ReplyRules for everybody and the user's groups ──┘
//! ```
//!
//! The state does not know what an attribute means. It knows its form, which attributes have only one value,
//! and which an administrator can neither add nor hold back, because the authentication itself writes them.

use std::sync::Arc;

use super::single_value::{Setting, settings_of};
use crate::id::ClientId;
use crate::state::State;

/// Vendor-Specific, RFC 2865 section 5.26.
pub(super) const VENDOR_SPECIFIC: u8 = 26;
/// Octets in front of an attribute's value: type and length.
const HEADER_BYTES: usize = 2;
/// Microsoft, RFC 2548.
const MICROSOFT: u32 = 311;
/// Microsoft's attributes that belong to MS-CHAP and its keys: MS-CHAP-Error,
/// MS-MPPE-Encryption-Policy, MS-MPPE-Encryption-Types, MS-CHAP-Domain, MS-CHAP-MPPE-Keys,
/// MS-MPPE-Send-Key, MS-MPPE-Recv-Key, MS-CHAP2-Success.
const OF_MS_CHAP: [u8; 8] = [2, 7, 8, 10, 12, 16, 17, 26];
/// Reply-Message, State, Proxy-State, EAP-Message, Message-Authenticator.
const OF_AUTHENTICATION: [u8; 5] = [18, 24, 33, 79, 80];
/// Attributes that no rule may add to an accept: User-Password, CHAP-Password, State, Proxy-State,
/// CHAP-Challenge, EAP-Message, Message-Authenticator.
const RESERVED: [u8; 7] = [2, 3, 24, 33, 60, 79, 80];

/// What the Access-Accept of a client carries.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplyPolicy {
    /// Attributes that accepted users get in addition; see [`Self::append_rules`].
    pub rules: Arc<[ReplyRule]>,
    /// Which attributes of a RADIUS target's accept go on to the client.
    pub filter: ReplyFilter,
}

impl ReplyPolicy {
    /// Appends the attributes for a user in `groups` to `reply`, in order. Lists add up. Of what can have only
    /// one value, the first one wins, be it from a rule or in `reply` already.
    pub fn append_rules(&self, groups: &[Arc<str>], reply: &mut Vec<u8>) {
        if self.rules.is_empty() {
            return;
        }
        let mut decided = settings_in(reply);
        for rule in self.rules.iter().filter(|rule| rule.is_for(groups)) {
            // Within one rule, tags tell alternative tunnels apart.
            let mut tunnels = Vec::new();
            for (kind, value) in split(&rule.attributes).unwrap_or_default() {
                let settings = settings_of(kind, value);
                if settings.iter().any(|setting| decided.contains(setting)) {
                    continue;
                }
                for setting in settings {
                    if setting.is_tagged() && Setting::has_tag(value) {
                        tunnels.push(setting);
                    } else {
                        decided.push(setting);
                    }
                }
                reply.extend([kind, (HEADER_BYTES + value.len()) as u8]);
                reply.extend_from_slice(value);
            }
            decided.append(&mut tunnels);
        }
    }

    /// Whether a rule for everybody comes before another rule's value for the same thing, which is then never sent.
    fn hides_a_value(&self) -> bool {
        let mut for_everybody = Vec::new();
        for rule in self.rules.iter() {
            let settings = settings_in(&rule.attributes);
            if settings.iter().any(|setting| for_everybody.contains(setting)) {
                return true;
            }
            if rule.group.is_none() {
                for_everybody.extend(settings);
            }
        }
        false
    }
}

impl State {
    /// The applications with a reply attribute that is never sent, because an earlier rule for everybody wins.
    /// 1.1 sent both, and some gateways took the last.
    pub fn applications_with_hidden_reply_values(&self) -> Vec<ClientId> {
        let all = self.clients();
        let hiding = all.filter(|(_, it)| it.kind.reply().is_some_and(ReplyPolicy::hides_a_value));
        hiding.map(|(id, _)| id).collect()
    }
}

fn settings_in(attributes: &[u8]) -> Vec<Setting> {
    let attributes = split(attributes).unwrap_or_default();
    attributes.into_iter().flat_map(|(kind, value)| settings_of(kind, value)).collect()
}

/// Attributes for some of the users who are accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplyRule {
    /// The group whose users it is for; `None`: everybody.
    pub group: Option<Arc<str>>,
    /// The attributes, one after the other as in a packet (RFC 2865 section 5). But values that a
    /// packet hides are not hidden here.
    pub attributes: Arc<[u8]>,
}

impl ReplyRule {
    /// Whether it is for a user who is in `groups`.
    pub fn is_for(&self, groups: &[Arc<str>]) -> bool {
        self.group.as_ref().is_none_or(|group| groups.contains(group))
    }
}

/// The attributes of a RADIUS target's Access-Accept that the client gets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ReplyFilter {
    /// All.
    #[default]
    All,
    /// These, and all that belong to the authentication itself.
    Only(Arc<[AttributeId]>),
    /// All but these.
    AllBut(Arc<[AttributeId]>),
}

/// An attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AttributeId {
    /// An attribute of the RFCs themselves.
    Standard(u8),
    /// An attribute within Vendor-Specific, in the format that RFC 2865 section 5.26 suggests.
    Vendor {
        /// The vendor's number.
        vendor: u32,
        /// Its type.
        kind: u8,
    },
}

impl AttributeId {
    /// Whether it belongs to the authentication itself. Without it, the accept would mean something
    /// else, or nothing.
    pub fn is_of_authentication(self) -> bool {
        match self {
            Self::Standard(kind) => OF_AUTHENTICATION.contains(&kind),
            Self::Vendor { vendor, kind } => vendor == MICROSOFT && OF_MS_CHAP.contains(&kind),
        }
    }

    /// Whether the protocol writes it itself.
    fn is_reserved(self) -> bool {
        match self {
            Self::Standard(kind) => RESERVED.contains(&kind),
            Self::Vendor { .. } => self.is_of_authentication(),
        }
    }
}

impl ReplyFilter {
    /// Whether an attribute is passed on.
    pub fn passes(&self, attribute: AttributeId) -> bool {
        attribute.is_of_authentication()
            || match self {
                Self::All => true,
                Self::Only(passed) => passed.contains(&attribute),
                Self::AllBut(held) => !held.contains(&attribute),
            }
    }

    /// Whether the client gets vendor attributes in a vendor's own format. A filter cannot name
    /// them.
    pub fn passes_unnamed(&self) -> bool {
        !matches!(self, Self::Only(_))
    }

    /// The attributes that it names.
    pub fn attributes(&self) -> &[AttributeId] {
        match self {
            Self::All => &[],
            Self::Only(named) | Self::AllBut(named) => named,
        }
    }
}

/// Whether `bytes` are one or more whole attributes with values, none of which the protocol writes
/// itself.
pub(crate) fn is_valid_reply(bytes: &[u8]) -> bool {
    let Some(attributes) = split(bytes) else { return false };
    !attributes.is_empty()
        && attributes.into_iter().all(|(kind, value)| {
            let is_valid_reply = kind != 0 && !value.is_empty();
            is_valid_reply
                && ids(kind, value).is_some_and(|ids| !ids.iter().any(|id| id.is_reserved()))
        })
}

/// The ids of an attribute, or of the vendor attributes within it. `None`: it claims to be
/// Microsoft's, but has another form.
fn ids(kind: u8, value: &[u8]) -> Option<Vec<AttributeId>> {
    let Some((vendor, data)) = value.split_first_chunk().filter(|_| kind == VENDOR_SPECIFIC) else {
        return Some(vec![AttributeId::Standard(kind)]);
    };
    let vendor = u32::from_be_bytes(*vendor);
    let id = |(kind, _)| AttributeId::Vendor { vendor, kind };
    match split(data) {
        Some(parts) => Some(parts.into_iter().map(id).collect()),
        None => (vendor != MICROSOFT).then(Vec::new),
    }
}

/// Types and values; `None` where the lengths are wrong.
pub(super) fn split(mut bytes: &[u8]) -> Option<Vec<(u8, &[u8])>> {
    let mut found = Vec::new();
    while let [kind, length, ..] = bytes {
        let (attribute, rest) = bytes.split_at_checked(usize::from(*length))?;
        found.push((*kind, attribute.get(HEADER_BYTES..)?));
        bytes = rest;
    }
    bytes.is_empty().then_some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_holds_back_what_it_names_but_nothing_of_the_authentication() {
        let filter_id = AttributeId::Standard(11);
        let avpair = AttributeId::Vendor { vendor: 9, kind: 1 };
        let key = AttributeId::Vendor { vendor: 311, kind: 16 };
        let passed = |filter: &ReplyFilter| {
            let all =
                [filter_id, avpair, key, AttributeId::Standard(79), AttributeId::Standard(27)];
            (all.map(|one| filter.passes(one)), filter.passes_unnamed())
        };
        assert_eq!(passed(&ReplyFilter::All), ([true; 5], true));
        let only = ReplyFilter::Only([filter_id].into());
        assert_eq!(passed(&only), ([true, false, true, true, false], false));
        let but = ReplyFilter::AllBut([avpair, key].into());
        assert_eq!(passed(&but), ([true, false, true, true, true], true));
    }

    #[test]
    fn a_rule_says_attributes_that_the_protocol_does_not_write_itself() {
        for bytes in [
            &[11, 3, b'a'][..],
            &[11, 3, b'a', 25, 4, 1, 2],
            &[26, 9, 0, 0, 0, 9, 1, 3, b'a'],
            &[26, 7, 0, 0, 0, 9, 7],
            &[26, 9, 0, 0, 1, 0x37, 28, 3, 1],
            &[18, 3, b'a'],
        ] {
            assert!(is_valid_reply(bytes), "{bytes:?}");
        }
        for bytes in [
            &[][..],
            &[11],
            &[11, 1],
            &[11, 2],
            &[0, 3, 1],
            &[11, 4, b'a'],
            &[11, 3, b'a', 25],
            &[24, 3, 1],
            &[2, 3, 1],
            &[80, 3, 1],
            &[11, 3, b'a', 79, 3, 1],
            &[26, 9, 0, 0, 1, 0x37, 16, 3, 1],
            &[26, 12, 0, 0, 1, 0x37, 28, 3, 1, 26, 3, 1],
            &[26, 7, 0, 0, 1, 0x37, 16],
        ] {
            assert!(!is_valid_reply(bytes), "{bytes:?}");
        }
    }

    #[test]
    fn a_rule_is_for_everybody_or_for_a_group() {
        let rule = |group: Option<&str>| ReplyRule {
            group: group.map(Into::into),
            attributes: [11, 3, 1].into(),
        };
        let groups = ["staff".into(), "vpn".into()];
        assert!(rule(None).is_for(&[]) && rule(Some("vpn")).is_for(&groups));
        assert!(!rule(Some("vpn")).is_for(&[]) && !rule(Some("Staff")).is_for(&groups));
    }
}
