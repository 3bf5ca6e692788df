//! At which nodes and sites each gateway was seen, and which gateways a failure would leave without a server.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Json, NoContent};
use crate::{GatewayResultView, listed};

/// The gateways that a sentence names. It counts the others.
const NAMED_MAX: usize = 5;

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
}

/// The gateways that have sent a request in the last 30 days.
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
    /// Whether several devices send from it, as behind a load balancer or a proxy. They count as one gateway.
    pub is_shared: bool,
    /// Its latest request at each node that it has used.
    pub seen: Vec<SightingView>,
    /// Its result in the latest drill that has tested it, or else in the latest drill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_drill: Option<GatewayResultView>,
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
        let named = self.gateways.iter().take(NAMED_MAX);
        let mut names: Vec<_> =
            named.map(|it| format!("{} ({})", it.application, it.address)).collect();
        if self.count > names.len() {
            names.push(format!("{} more", self.count - names.len()));
        }
        write!(
            f,
            "{} {}",
            if self.count == 1 { "gateway" } else { "gateways" },
            listed(names, "and")
        )
    }
}
