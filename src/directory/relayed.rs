//! What Watchword passes on between a client and a directory that speak the same protocol.
//!
//! A login carries these bytes without reading them, so `auth` does not depend on the client's
//! protocol. Today the protocol is always RADIUS, and the format is that of
//! [`watchword_radius::relay`].

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use watchword_base::text::sent;
use watchword_radius::attribute::AttributeType;
use watchword_radius::mschap::{Login, MschapRequest};
use watchword_radius::relay;
use watchword_radius::vendor::{self, VENDOR_MICROSOFT};
use zeroize::Zeroizing;

/// What a client sends besides name and password. Empty if no directory speaks the client's
/// protocol.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Relayed(Vec<u8>);

impl Relayed {
    /// What a RADIUS client has sent: see [`relay::take_request`].
    pub fn of_radius(attributes: Vec<u8>) -> Self {
        Self(attributes)
    }

    /// The attributes of the client's request.
    pub(crate) fn attributes(&self) -> &[u8] {
        &self.0
    }

    /// The user's name, exactly as the client has sent it. The user's device has computed its
    /// responses from these bytes.
    pub fn user_name(&self) -> Option<&[u8]> {
        relay::first(&self.0, AttributeType::USER_NAME)
    }

    /// Whether a server may check another user than [`Self::user_name`]: by a second such attribute, or by
    /// the name inside EAP.
    pub fn may_name_another(&self) -> bool {
        let names = relay::attributes(&self.0).filter(|one| one.kind == AttributeType::USER_NAME);
        names.count() > 1 || relay::first(&self.0, AttributeType::EAP_MESSAGE).is_some()
    }

    /// What the client has sent instead of a password. It depends on a random challenge, so two
    /// requests with the same value belong to the same login.
    pub fn proof(&self) -> Vec<u8> {
        let vendor = VENDOR_MICROSOFT.to_be_bytes();
        let proves = relay::attributes(&self.0).filter(|one| match one.kind {
            AttributeType::EAP_MESSAGE
            | AttributeType::CHAP_PASSWORD
            | AttributeType::CHAP_CHALLENGE => true,
            AttributeType::VENDOR_SPECIFIC => one.value.starts_with(&vendor),
            _ => false,
        });
        proves.flat_map(|one| one.value.iter().copied()).collect()
    }

    /// The MS-CHAPv2 login or password change in the request, if there is one. EAP messages are not
    /// opened.
    pub(crate) fn mschap(&self) -> Option<MschapRequest> {
        let is_eap = relay::first(&self.0, AttributeType::EAP_MESSAGE).is_some();
        MschapRequest::read(vendor::microsoft_in(relay::attributes(&self.0))).filter(|_| !is_eap)
    }

    /// Whether the request changes a password by MS-CHAPv2.
    pub fn changes_password(&self) -> bool {
        matches!(self.mschap(), Some(MschapRequest::Change(_)))
    }

    /// The MS-CHAPv2 login in the request, if there is one. `None` for a password change.
    pub fn mschap_login(&self) -> Option<Login> {
        match self.mschap()? {
            MschapRequest::Login(login) => Some(login),
            MschapRequest::Change(_) => None,
        }
    }
}

/// What a directory sends to the client, in the client's protocol; see [`watchword_radius::relay`].
/// It may contain keys.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RelayedReply(Arc<Zeroizing<Vec<u8>>>);

impl RelayedReply {
    /// Wraps attributes.
    pub fn new(attributes: Zeroizing<Vec<u8>>) -> Self {
        Self(Arc::new(attributes))
    }

    /// The attributes.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// The message for the user; empty if there is none.
    pub fn message(&self) -> String {
        let told = relay::attributes(&self.0)
            .filter(|found| found.kind == AttributeType::REPLY_MESSAGE)
            .flat_map(|found| found.value.iter().copied());
        sent(&told.collect::<Vec<_>>()).into_owned()
    }
}

impl fmt::Debug for RelayedReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RelayedReply({} bytes)", self.0.len())
    }
}
