//! At which nodes each gateway was seen.

use core::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use super::{DrillVerdict, GatewayDetails, GatewayFault, GatewayHabits, RadiusGateway};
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
    /// The load balancer that passed it on, or the virtual address that it was sent to.
    pub via: Option<IpAddr>,
}

/// The latest recorded request of each gateway at each node.
#[derive(Clone, Default)]
pub struct Coverage {
    pub(crate) sightings: OrdMap<RadiusGateway, Arc<[Sighting]>>,
    /// When expired sightings were last removed.
    pub(crate) swept: Timestamp,
    /// Only gateways with a sighting have these.
    pub(crate) details: OrdMap<RadiusGateway, GatewayDetails>,
    /// The load balancers that check each node's health, and the virtual addresses that it can take.
    pub(crate) node_routes: OrdMap<NodeId, Arc<[IpAddr]>>,
    /// Only gateways with a sighting have one.
    pub(crate) faults: OrdMap<RadiusGateway, GatewayFault>,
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

    /// What `gateway` calls itself. Empty: it has not said.
    pub fn name(&self, gateway: RadiusGateway) -> &str {
        self.details.get(&gateway).map_or("", |details| &details.name)
    }

    /// Its latest recorded request, at any node.
    pub fn last_seen(&self, gateway: RadiusGateway) -> Option<Timestamp> {
        self.of(gateway).iter().map(|it| it.time).max()
    }

    /// Since when `gateway` is on record. `None`: it has not been reported since the upgrade to format 6.
    pub fn first_seen(&self, gateway: RadiusGateway) -> Option<Timestamp> {
        self.details.get(&gateway).map(|details| details.first_seen)
    }

    /// When `gateway` is usually busy.
    pub fn habits(&self, gateway: RadiusGateway) -> GatewayHabits {
        self.details.get(&gateway).map(|details| details.habits.clone()).unwrap_or_default()
    }

    /// What the leader has found to be wrong with `gateway`.
    pub fn fault(&self, gateway: RadiusGateway) -> Option<&GatewayFault> {
        self.faults.get(&gateway)
    }

    /// The gateways that have stopped working.
    pub fn faults(&self) -> impl Iterator<Item = (RadiusGateway, &GatewayFault)> {
        self.faults.iter().map(|(&gateway, fault)| (gateway, fault))
    }

    /// What `node` has said about the load balancers and virtual addresses that lead to it.
    pub fn routes_to(&self, node: NodeId) -> &[IpAddr] {
        self.node_routes.get(&node).map_or(&[], |all| all)
    }

    /// All gateways that are on record, also those that have been quiet for months.
    pub fn all(&self) -> impl Iterator<Item = RadiusGateway> {
        self.sightings.keys().copied()
    }

    /// Takes in the result of a drill that has silenced these nodes.
    pub(super) fn follow_drill(
        &mut self,
        gateway: RadiusGateway,
        verdict: DrillVerdict,
        silenced: &[NodeId],
    ) {
        let has_failed = match verdict {
            DrillVerdict::DidNotFailOver => true,
            DrillVerdict::FailedOver(_) => false,
            DrillVerdict::Unaffected | DrillVerdict::Inconclusive | DrillVerdict::SentNothing => {
                return;
            }
        };
        if let Some(details) = self.details.get_mut(&gateway) {
            details.has_failed_drill = has_failed;
        }
        // The drill has disproved that it reaches the other nodes.
        if has_failed {
            self.retain(gateway, |it| silenced.contains(&it.node));
        }
    }

    pub(crate) fn note(&mut self, gateway: RadiusGateway, sighting: Sighting) {
        if self.is_news(gateway, sighting.node, sighting.time) {
            self.put(gateway, sighting);
        }
    }

    pub(super) fn put(&mut self, gateway: RadiusGateway, sighting: Sighting) {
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

    fn retain(&mut self, gateway: RadiusGateway, stays: impl Fn(&Sighting) -> bool) {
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
        self.details.remove(&gateway);
        self.faults.remove(&gateway);
    }

    /// Those of [`Self::all`] that belong to `client`.
    pub fn of_client(&self, client: ClientId) -> impl Iterator<Item = RadiusGateway> {
        let first = RadiusGateway { client, address: IpAddr::V4(Ipv4Addr::UNSPECIFIED) };
        let gateways = self.sightings.range(first..).map(|(&gateway, _)| gateway);
        gateways.take_while(move |gateway| gateway.client == client)
    }

    pub(super) fn of(&self, gateway: RadiusGateway) -> &[Sighting] {
        self.sightings.get(&gateway).map_or(&[], |all| all)
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let moved = |it: &Sighting| Sighting { time: shift.moment(it.time), ..*it };
        let all = self.sightings.iter();
        self.sightings =
            all.map(|(&gateway, all)| (gateway, Arc::from_iter(all.iter().map(moved)))).collect();
        self.swept = shift.moment(self.swept);
        for (gateway, _) in &self.details.clone() {
            if let Some(details) = self.details.get_mut(gateway) {
                details.first_seen = shift.moment(details.first_seen);
            }
        }
        for (gateway, _) in &self.faults.clone() {
            if let Some(fault) = self.faults.get_mut(gateway) {
                fault.since = shift.moment(fault.since);
                fault.found = shift.moment(fault.found);
            }
        }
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
}
