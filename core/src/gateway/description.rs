//! How a gateway identifies a session (RFC 5176 section 3).

use core::net::IpAddr;
use std::sync::Arc;

const MAC_DIGITS: usize = 12;

/// Something by which a gateway may find a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SessionAttribute {
    /// User-Name, with the name that was authenticated.
    UserName,
    /// User-Name as the gateway has sent it. With tunneled EAP, that is the outer identity. A description has
    /// it only if it names the authenticated user: `anonymous` would match everybody's sessions.
    EapIdentity,
    /// Acct-Session-Id.
    SessionId,
    /// Cisco's `audit-session-id`, as the whole attribute-value pair.
    AuditSessionId,
    /// Calling-Station-Id.
    CallingStation,
    /// Framed-IP-Address.
    FramedAddress,
    /// NAS-IP-Address or NAS-IPv6-Address.
    NasAddress,
    /// NAS-Identifier.
    NasIdentifier,
}

/// The value of one attribute, as it was on the wire.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SessionValue {
    /// The attribute.
    pub attribute: SessionAttribute,
    /// Its value, of 1 to 253 bytes.
    pub bytes: Arc<[u8]>,
}

/// What a gateway has said about one session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SessionDescription {
    /// The source address of its requests.
    pub gateway: IpAddr,
    /// At most one value for each attribute.
    pub values: Vec<SessionValue>,
}

impl SessionAttribute {
    /// Whether it says which session is meant. The others only say which gateway.
    pub fn identifies_session(self) -> bool {
        !matches!(self, Self::NasAddress | Self::NasIdentifier)
    }

    /// Whether no other user's session has the same value.
    pub(super) fn is_user_specific(self) -> bool {
        self.is_name() || matches!(self, Self::SessionId | Self::AuditSessionId)
    }

    fn is_name(self) -> bool {
        matches!(self, Self::UserName | Self::EapIdentity)
    }
}

impl SessionDescription {
    /// The value of `attribute`, if the gateway has sent one.
    pub fn get(&self, attribute: SessionAttribute) -> Option<&[u8]> {
        self.values.iter().find(|it| it.attribute == attribute).map(|it| &*it.bytes)
    }

    /// The same for an attribute whose value is an IP address.
    pub fn address(&self, attribute: SessionAttribute) -> Option<IpAddr> {
        let bytes = self.get(attribute)?;
        let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
        v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()
    }

    /// Sets a value. An empty one removes the attribute.
    pub fn set(&mut self, attribute: SessionAttribute, bytes: &[u8]) {
        self.values.retain(|it| it.attribute != attribute);
        if !bytes.is_empty() {
            self.values.push(SessionValue { attribute, bytes: bytes.into() });
        }
    }

    /// Whether both have the same value for `attribute`, or neither has one.
    pub(super) fn agrees(&self, other: &Self, attribute: SessionAttribute) -> bool {
        self.get(attribute) == other.get(attribute)
    }

    /// Whether both have a value for `attribute`, and they differ.
    pub(super) fn contradicts(&self, other: &Self, attribute: SessionAttribute) -> bool {
        self.get(attribute).zip(other.get(attribute)).is_some_and(|(own, other)| own != other)
    }

    /// Whether both come from one address, and name no different gateways behind it.
    pub(super) fn is_at_same_gateway(&self, other: &Self) -> bool {
        self.gateway == other.gateway
            && !self.contradicts(other, SessionAttribute::NasAddress)
            && !self.contradicts(other, SessionAttribute::NasIdentifier)
    }

    /// Whether both have the same Calling-Station-Id, or neither has one. Switches may write a MAC address in one
    /// way in a sign-in, and in another in accounting.
    pub(super) fn is_same_device(&self, other: &Self) -> bool {
        match (self.mac_address(), other.mac_address()) {
            (Some(own), Some(other)) => own == other,
            _ => self.agrees(other, SessionAttribute::CallingStation),
        }
    }

    /// The Calling-Station-Id, if it is a MAC address.
    pub(super) fn mac_address(&self) -> Option<u64> {
        let text = str::from_utf8(self.get(SessionAttribute::CallingStation)?).ok()?;
        let digits: String = text.chars().filter(|letter| !":-.\0".contains(*letter)).collect();
        if digits.len() != MAC_DIGITS || text.parse::<IpAddr>().is_ok() {
            return None;
        }
        u64::from_str_radix(&digits, 16).ok().filter(|address| *address != 0)
    }

    /// The user's names, as the gateway has written them.
    pub(super) fn written_names(&self) -> impl Iterator<Item = &[u8]> {
        self.values.iter().filter(|it| it.attribute.is_name()).map(|it| &*it.bytes)
    }

    /// This description with nothing but the user's names.
    pub(super) fn names(&self) -> Self {
        let names = self.values.iter().filter(|it| it.attribute.is_name());
        Self { gateway: self.gateway, values: names.cloned().collect() }
    }

    /// This description with what an accounting `report` adds. The names stay: only a sign-in proves them.
    pub(super) fn updated_by(&self, report: &Self) -> Self {
        let mut updated = Self { gateway: report.gateway, ..self.clone() };
        for SessionValue { attribute, bytes } in &report.values {
            if !attribute.is_name() && self.get(*attribute) != Some(bytes) {
                updated.set(*attribute, bytes);
            }
        }
        updated
    }
}
