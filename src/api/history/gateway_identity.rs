//! The gateway that a record names.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_base::output::escaped;
use watchword_core::gateway::GatewayIdentity;

/// The gateway or server that has sent a request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GatewayIdentityView {
    /// The source address of the request, after the PROXY protocol.
    pub address: String,
    /// The NAS-Identifier that the gateway reports. Absent if it sends none, or does not sign.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The NAS-IP-Address or NAS-IPv6-Address that it reports, on the same conditions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nas_address: Option<String>,
    /// All of these for people to read, such as `core-sw-17 (10.0.0.17 via 10.9.9.9)`.
    pub label: String,
}

impl From<&GatewayIdentity> for GatewayIdentityView {
    fn from(gateway: &GatewayIdentity) -> Self {
        Self {
            address: gateway.address.to_string(),
            name: (!gateway.name.is_empty()).then(|| escaped(&gateway.name).into_owned()),
            nas_address: gateway.nas_address.map(|address| address.to_string()),
            label: escaped(&gateway.to_string()).into_owned(),
        }
    }
}
