//! Which nodes a gateway reaches, and so which gateways the loss of some nodes leaves without a server.
//!
//! A gateway that sends to a load balancer or a virtual address does not choose its node. It reaches every
//! node that this address is known to lead to, also if none of its own requests has gone there.

use core::net::IpAddr;
use std::collections::{BTreeMap, BTreeSet};

use super::RadiusGateway;
use crate::node::NodeId;
use crate::state::State;
use crate::time::Timestamp;

/// The nodes behind each load balancer and virtual address.
pub struct Routes<'a> {
    state: &'a State,
    nodes: BTreeMap<IpAddr, BTreeSet<NodeId>>,
}

impl Routes<'_> {
    /// The nodes that `gateway` reaches, including those that were removed since.
    pub fn nodes_of(&self, gateway: RadiusGateway) -> BTreeSet<NodeId> {
        let seen = self.state.gateways.coverage.of(gateway).iter().map(|it| it.node);
        let behind = self.via(gateway).filter_map(|address| self.nodes.get(&address));
        seen.chain(behind.flatten().copied()).collect()
    }

    /// The load balancers and virtual addresses of `gateway`, with repetitions. After a failed
    /// drill, none counts until it fails over.
    pub fn via(&self, gateway: RadiusGateway) -> impl Iterator<Item = IpAddr> {
        let coverage = &self.state.gateways.coverage;
        let is_disproved = coverage.details.get(&gateway).is_some_and(|it| it.has_failed_drill);
        let sightings = if is_disproved { &[] } else { coverage.of(gateway) };
        sightings.iter().filter_map(|it| it.via)
    }
}

impl State {
    /// Where the load balancers and virtual addresses lead. This reads all gateways.
    pub fn gateway_routes(&self) -> Routes<'_> {
        let coverage = &self.gateways.coverage;
        let mut nodes = BTreeMap::<_, BTreeSet<_>>::new();
        for sighting in coverage.sightings.values().flat_map(|all| all.iter()) {
            if let Some(address) = sighting.via {
                nodes.entry(address).or_default().insert(sighting.node);
            }
        }
        for (&node, addresses) in &coverage.node_routes {
            for &address in addresses.iter() {
                nodes.entry(address).or_default().insert(node);
            }
        }
        Routes { state: self, nodes }
    }

    /// The active gateways that reach only nodes that have been removed since.
    pub fn orphaned_gateways(&self, now: Timestamp) -> impl Iterator<Item = RadiusGateway> {
        let routes = self.gateway_routes();
        self.served_gateways(now).filter(move |&gateway| {
            routes.nodes_of(gateway).into_iter().all(|node| self.nodes.is_removed(node))
        })
    }

    /// The active gateways that use one of the `lost` nodes, and reach no remaining one. The `unavailable`
    /// nodes do not count as remaining.
    pub fn stranded_gateways<'a>(
        &'a self,
        lost: &'a [NodeId],
        unavailable: &[NodeId],
        now: Timestamp,
    ) -> impl Iterator<Item = RadiusGateway> + use<'a> {
        let gone = [lost, unavailable].concat();
        let routes = self.gateway_routes();
        self.served_gateways(now).filter(move |&gateway| {
            let nodes = routes.nodes_of(gateway);
            lost.iter().any(|node| nodes.contains(node))
                && nodes.iter().all(|node| gone.contains(node) || self.nodes.is_removed(*node))
        })
    }

    /// The active gateways that are not blocked.
    pub fn served_gateways(&self, now: Timestamp) -> impl Iterator<Item = RadiusGateway> {
        self.active_gateways(now).filter(|&gateway| !self.blocks_address(gateway.address))
    }
}
