//! At which nodes each gateway was seen, and so which gateways the loss of some nodes leaves without a server.

use core::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use super::RadiusGateway;
use crate::id::ClientId;
use crate::limits::{GATEWAY_ACTIVE_MS, GATEWAYS_MAX, SIGHTING_MS};
use crate::node::NodeId;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::time_correction::Shift;

/// A request of a gateway at one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sighting {
    /// The node.
    pub node: NodeId,
    /// When it was recorded. The node may have had requests for up to a day after that.
    pub time: Timestamp,
}

/// The latest recorded request of each gateway at each node.
#[derive(Clone, Default)]
pub struct Coverage {
    pub(crate) sightings: OrdMap<RadiusGateway, Arc<[Sighting]>>,
    /// When expired sightings were last removed.
    pub(crate) swept: Timestamp,
}

impl Coverage {
    /// Whether a request of `gateway` at `node` is worth a log entry.
    pub fn is_news(&self, gateway: RadiusGateway, node: NodeId, now: Timestamp) -> bool {
        match self.sightings.get(&gateway) {
            Some(all) => !all.iter().any(|it| it.node == node && now.ms_since(it.time) < DAY_MS),
            None => !self.is_full(),
        }
    }

    /// Whether `gateway` was seen anywhere.
    pub fn has(&self, gateway: RadiusGateway) -> bool {
        self.sightings.contains_key(&gateway)
    }

    /// Whether further gateways are not recorded.
    pub fn is_full(&self) -> bool {
        self.sightings.len() >= GATEWAYS_MAX
    }

    pub(crate) fn note(&mut self, gateway: RadiusGateway, sighting: Sighting) {
        if !self.is_news(gateway, sighting.node, sighting.time) {
            return;
        }
        let others = self.of(gateway).iter().copied().filter(|it| it.node != sighting.node);
        self.sightings.insert(gateway, others.chain([sighting]).collect());
    }

    /// Removes expired sightings. That reads all gateways, so it happens at most once a day.
    pub(crate) fn sweep(&mut self, now: Timestamp) {
        if now.ms_since(self.swept) < DAY_MS {
            return;
        }
        self.swept = now;
        for (&gateway, _) in self.sightings.clone().iter() {
            self.retain(gateway, |it| now.ms_since(it.time) < SIGHTING_MS);
        }
    }

    pub(super) fn retain(&mut self, gateway: RadiusGateway, stays: impl Fn(&Sighting) -> bool) {
        if self.of(gateway).iter().all(&stays) {
            return;
        }
        let kept: Arc<[_]> = self.of(gateway).iter().copied().filter(stays).collect();
        if kept.is_empty() {
            self.forget(gateway);
        } else {
            self.sightings.insert(gateway, kept);
        }
    }

    pub(crate) fn forget(&mut self, gateway: RadiusGateway) {
        self.sightings.remove(&gateway);
    }

    pub(super) fn of_client(&self, client: ClientId) -> impl Iterator<Item = RadiusGateway> {
        let first = RadiusGateway { client, address: IpAddr::V4(Ipv4Addr::UNSPECIFIED) };
        let gateways = self.sightings.range(first..).map(|(&gateway, _)| gateway);
        gateways.take_while(move |gateway| gateway.client == client)
    }

    fn of(&self, gateway: RadiusGateway) -> &[Sighting] {
        self.sightings.get(&gateway).map_or(&[], |all| all)
    }

    pub(super) fn correct_time(&mut self, shift: Shift) {
        let moved = |it: &Sighting| Sighting { time: shift.moment(it.time), ..*it };
        let all = self.sightings.iter();
        self.sightings =
            all.map(|(&gateway, all)| (gateway, Arc::from_iter(all.iter().map(moved)))).collect();
        self.swept = shift.moment(self.swept);
    }
}

impl State {
    /// The gateways that have sent a request recently. A gateway that was retired drops out by itself.
    pub fn active_gateways(&self, now: Timestamp) -> impl Iterator<Item = RadiusGateway> {
        let is_recent = move |it: &Sighting| now.ms_since(it.time) < GATEWAY_ACTIVE_MS;
        let all = self.gateways.coverage.sightings.iter();
        all.filter(move |(_, all)| all.iter().any(is_recent)).map(|(&gateway, _)| gateway)
    }

    /// Where `gateway` was seen, among the nodes that still belong to the cluster.
    pub fn sightings_of(&self, gateway: RadiusGateway) -> impl Iterator<Item = Sighting> {
        let all = self.gateways.coverage.of(gateway).iter().copied();
        all.filter(|it| !self.nodes.is_removed(it.node))
    }

    /// Whether `gateway` was seen at a node other than these.
    pub fn is_seen_outside(&self, gateway: RadiusGateway, nodes: &[NodeId]) -> bool {
        self.sightings_of(gateway).any(|it| !nodes.contains(&it.node))
    }

    /// The active gateways that were seen only at nodes that have been removed since.
    pub fn orphaned_gateways(&self, now: Timestamp) -> impl Iterator<Item = RadiusGateway> {
        self.active_gateways(now).filter(|&gateway| !self.is_seen_outside(gateway, &[]))
    }

    /// The active gateways that use one of the `lost` nodes, and were never seen at a remaining one. The
    /// `unavailable` nodes do not count as remaining.
    pub fn stranded_gateways<'a>(
        &'a self,
        lost: &'a [NodeId],
        unavailable: &[NodeId],
        now: Timestamp,
    ) -> impl Iterator<Item = RadiusGateway> + use<'a> {
        let gone = [lost, unavailable].concat();
        self.active_gateways(now).filter(move |&gateway| {
            self.gateways.coverage.of(gateway).iter().any(|it| lost.contains(&it.node))
                && !self.is_seen_outside(gateway, &gone)
        })
    }
}
