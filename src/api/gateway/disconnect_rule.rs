//! An application's Disconnect settings, and the presets for known products.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::gateway::SessionAttribute;
pub use watchword_core::limits::DISCONNECT_LIMIT_MAX;

/// The port of Disconnect-Requests, unless a preset has another (RFC 5176 section 2.3).
pub const DISCONNECT_PORT_DEFAULT: u16 = 3799;
/// The approval threshold of an application that has just turned Disconnect on.
pub const DISCONNECT_LIMIT_DEFAULT: u32 = 25;

/// Each attribute that a Disconnect-Request can have, with its name in the settings.
pub const DISCONNECT_ATTRIBUTES: [(&str, SessionAttribute); 8] = [
    ("user-name", SessionAttribute::UserName),
    ("eap-identity", SessionAttribute::EapIdentity),
    ("acct-session-id", SessionAttribute::SessionId),
    ("audit-session-id", SessionAttribute::AuditSessionId),
    ("calling-station-id", SessionAttribute::CallingStation),
    ("framed-ip-address", SessionAttribute::FramedAddress),
    ("nas-ip-address", SessionAttribute::NasAddress),
    ("nas-identifier", SessionAttribute::NasIdentifier),
];

/// The presets. Gateways disagree on how a request names a session, and reject what they do not expect.
pub const DISCONNECT_PRESETS: [DisconnectPreset; 5] = [
    DisconnectPreset {
        id: "standard",
        title: "Standard (RFC 5176)",
        attributes: &[SessionAttribute::UserName, SessionAttribute::SessionId],
        port: DISCONNECT_PORT_DEFAULT,
    },
    DisconnectPreset {
        id: "strongswan",
        title: "strongSwan",
        attributes: &[SessionAttribute::EapIdentity],
        port: DISCONNECT_PORT_DEFAULT,
    },
    DisconnectPreset {
        id: "hostapd",
        title: "hostapd",
        attributes: &[SessionAttribute::UserName, SessionAttribute::CallingStation],
        port: DISCONNECT_PORT_DEFAULT,
    },
    DisconnectPreset {
        id: "fortigate",
        title: "FortiGate",
        attributes: &[SessionAttribute::UserName, SessionAttribute::FramedAddress],
        port: DISCONNECT_PORT_DEFAULT,
    },
    DisconnectPreset {
        id: "cisco",
        title: "Cisco switches",
        attributes: &[
            SessionAttribute::SessionId,
            SessionAttribute::AuditSessionId,
            SessionAttribute::CallingStation,
        ],
        port: 1700,
    },
];

/// What one product needs.
pub struct DisconnectPreset {
    /// Its name in the settings.
    pub id: &'static str,
    /// The product.
    pub title: &'static str,
    /// In the order of [`DISCONNECT_ATTRIBUTES`].
    pub attributes: &'static [SessionAttribute],
    /// The port on which the product listens by default.
    pub port: u16,
}

/// How an application's gateways are asked to end sessions.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DisconnectView {
    /// A preset, or attributes with commas between.
    pub attributes: String,
    /// Where requests go: `source`, `nas-ip` or an IP address.
    pub address: String,
    /// The UDP port there.
    pub port: u16,
    /// How many users may be disconnected within an hour without an approval.
    pub limit: u32,
}

impl DisconnectView {
    /// All of it in one line.
    pub fn summary(&self) -> String {
        let Self { attributes, address, port, limit } = self;
        let address = match address.as_str() {
            "source" => "the source address",
            "nas-ip" => "the NAS-IP-Address",
            fixed => fixed,
        };
        format!("{attributes}; sent to {address}, port {port}; approval threshold {limit} per hour")
    }
}
