//! At which nodes and sites each gateway was seen, and which gateways a failure would leave without a server.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Json, NoContent};
use crate::{AlertCode, GatewayResultView, listed};

/// The gateways that a sentence names. It counts the others.
const NAMED_MAX: usize = 5;

/// What a block does not protect against.
pub const GATEWAY_BLOCK_ADVICE: &str = "A block covers every device at this IP address, and no other address. \
    Anyone who has the gateway can read its shared secret or certificate and send from another address, \
    so replace that too.";

operations! {
    tag: "Gateways";
    service: Gateways;

    /// List the RADIUS gateways, and the nodes at which each was seen.
    ListGateways: GET "/gateways" {
        audience: Needs(SeeNodes),
        query: GatewayQuery,
        answer: Json<GatewaysView>,
    }

    /// Forget a gateway that was retired or reconfigured. Its next request adds it again.
    ForgetGateway: DELETE "/gateways/{application}/{address}" {
        audience: Needs(EditClients),
        influence: Nobody,
        path: { application: String, address: String },
        answer: NoContent,
    }

    /// Drop all requests from one IP address of an application, until it is unblocked. Replace the secret too.
    BlockGateway: POST "/gateways/{application}/{address}/block" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { application: String, address: String },
        answer: NoContent,
    }

    /// Accept the requests of a blocked gateway again.
    UnblockGateway: DELETE "/gateways/{application}/{address}/block" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { application: String, address: String },
        answer: NoContent,
    }

    /// Show the gateways that would have no server without a node.
    ShowStrandedGateways: GET "/members/{id}/gateways" {
        audience: Needs(SeeNodes),
        path: { id: u64 },
        answer: Json<StrandedGateways>,
    }
}

/// A selection of gateways.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct GatewayQuery {
    /// Only the gateways of this application.
    pub application: Option<String>,
    /// Only the gateways whose name contains this text, or that have this IP address.
    pub search: Option<String>,
    /// Only the gateways with this secret: `current`, `previous`, `unknown` or `invalid`.
    pub secret: Option<GatewaySecret>,
}

state_words! {
    /// Which shared secret of its application a gateway uses.
    GatewaySecret {
        /// The current one.
        Current = "current",
        /// It has used the previous one since the rotation.
        Previous = "previous",
        /// No request has shown that since the rotation.
        Unknown = "unknown",
        /// The one that it used last has expired or was revoked.
        Invalid = "invalid",
    }
}

impl GatewaySecret {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Current, Self::Previous, Self::Unknown, Self::Invalid];
}

/// The gateways that have sent a request in the last 30 days, are blocked, or may need a previous secret.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GatewaysView {
    /// The sites. If the cluster has only one, each of its nodes.
    pub domains: Vec<FaultDomain>,
    /// The gateways, by application and address.
    pub gateways: Vec<GatewayView>,
    /// The fault domains on which some gateways depend.
    pub risks: Vec<GatewayRisk>,
    /// Whether there are too many gateways to record further ones.
    pub is_full: bool,
}

/// Nodes that fail together: a site, or one node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct FaultDomain {
    /// The name of the site or the node.
    pub name: String,
    /// The IDs of its nodes, without witnesses.
    pub nodes: Vec<u64>,
}

/// One source address of an application.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GatewayView {
    /// The application.
    pub application: String,
    /// The source address, or the address that a load balancer has passed on.
    pub address: String,
    /// Its NAS-Identifier, which the gateway chooses itself. Only signed requests count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Its shared secret: `current`, `previous`, `unknown` (no request since the rotation) or `invalid` (expired
    /// or revoked). Absent for RADIUS over TLS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<GatewaySecret>,
    /// Whether its requests are dropped.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_blocked: bool,
    /// Why it does not work, while an alert about it lasts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fault: Option<GatewayFaultView>,
    /// The load balancers and virtual IP addresses that it sends through.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub via: Vec<String>,
    /// The IDs of the nodes that it reaches, directly or through those.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reaches: Vec<u64>,
    /// Whether several devices send from it, as behind a load balancer or a proxy. They count as one gateway.
    pub is_shared: bool,
    /// Its latest request at each node that it has used.
    pub seen: Vec<SightingView>,
    /// Its result in the latest drill that has tested it, or else in the latest drill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_drill: Option<GatewayResultView>,
}

/// The current fault of a gateway. Its next valid request ends it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GatewayFaultView {
    /// The code of its alert, such as `gateway_silent`.
    pub code: AlertCode,
    /// When the failure began.
    pub since: String,
}

/// The latest request of a gateway at one node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SightingView {
    /// The node's ID.
    pub node: u64,
    /// When it arrived. If the node has restarted since, or is down, this may be up to a day too early.
    pub time: String,
    /// How long ago that was.
    pub age_seconds: u64,
}

/// The gateways that use only one fault domain.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GatewayRisk {
    /// The name of that site or node. Absent if the gateways have contacted only nodes that were removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,
    /// The gateways.
    pub stranded: StrandedGateways,
}

/// Gateways that were never seen at a node that would remain.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct StrandedGateways {
    /// How many there are.
    pub count: usize,
    /// The first 100.
    pub gateways: Vec<GatewayName>,
}

/// Names a gateway.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GatewayName {
    /// Its application.
    pub application: String,
    /// Its address.
    pub address: String,
}

impl GatewayView {
    /// Whether it reaches a node of `domain`, perhaps only through a load balancer or a virtual address.
    pub fn can_reach(&self, domain: &FaultDomain) -> bool {
        self.seen_in(domain).is_some() || self.reaches.iter().any(|it| domain.nodes.contains(it))
    }

    /// Its latest request in `domain`.
    pub fn seen_in(&self, domain: &FaultDomain) -> Option<&SightingView> {
        self.seen
            .iter()
            .filter(|it| domain.nodes.contains(&it.node))
            .min_by_key(|it| it.age_seconds)
    }
}

impl GatewayRisk {
    /// The risk as a clause.
    pub fn warning(&self) -> String {
        let stranded = &self.stranded;
        match &self.domain {
            Some(domain) => format!("if {domain} fails, {stranded} may have no RADIUS server"),
            None => format!("since a node was removed, {stranded} may have no RADIUS server"),
        }
    }
}

impl StrandedGateways {
    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// What an administrator must know who takes their node out of service.
    pub fn warning(&self) -> Option<String> {
        let has = if self.count == 1 { "has" } else { "have" };
        (!self.is_empty()).then(|| {
            format!("{self} {has} not contacted any other available node, and may have no RADIUS server without this one")
        })
    }
}

impl fmt::Display for StrandedGateways {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = self.gateways.iter().map(|it| format!("{} ({})", it.application, it.address));
        let noun = if self.count == 1 { "gateway" } else { "gateways" };
        write!(f, "{noun} {}", first_named(names, self.count))
    }
}

/// Names the first few of `count` gateways, and counts the others.
pub(crate) fn first_named(names: impl Iterator<Item = String>, count: usize) -> String {
    let mut names: Vec<_> = names.take(NAMED_MAX).collect();
    if count > names.len() {
        names.push(format!("{} more", count - names.len()));
    }
    listed(names, "and")
}
