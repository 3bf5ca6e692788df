//! What the state says about the gateways that are watched, and how their habits follow the traffic.

use smol_str::SmolStr;
use watchword_core::gateway::{GatewayFault, GatewayHabits, RadiusGateway};
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

use super::ClusterTraffic;
use super::report::QUARTER_MS;

/// A gateway that has proved its secret in the last weeks, and is not blocked.
#[derive(Clone, Debug)]
pub struct KnownGateway {
    /// The gateway.
    pub gateway: RadiusGateway,
    /// What it calls itself, or empty.
    pub name: SmolStr,
    /// Since when it is on record.
    pub since: Timestamp,
    /// The nodes at which it was seen.
    pub nodes: Vec<NodeId>,
    /// When it is usually busy.
    pub habits: GatewayHabits,
    /// What the leader has found earlier.
    pub fault: Option<GatewayFault>,
}

impl KnownGateway {
    /// All of them.
    pub fn all(state: &State, now: Timestamp) -> Vec<Self> {
        let coverage = &state.gateways().coverage;
        let known = state.served_gateways(now).map(|gateway| Self {
            gateway,
            name: coverage.name(gateway).into(),
            since: coverage.first_seen(gateway).unwrap_or_default(),
            nodes: state.sightings_of(gateway).map(|it| it.node).collect(),
            habits: coverage.habits(gateway),
            fault: coverage.fault(gateway).cloned(),
        });
        known.collect()
    }

    /// Whether its habits do not cover a whole week yet.
    pub(super) fn is_new(&self, now: Timestamp) -> bool {
        now.ms_since(self.since) < 7 * DAY_MS
    }

    /// Since when those of its nodes that have answered would have noticed a request.
    pub(super) fn watched_since(&self, traffic: &ClusterTraffic) -> Timestamp {
        let listening = self.nodes.iter().filter_map(|node| traffic.listening.get(node));
        listening.copied().max().unwrap_or(traffic.now)
    }

    /// Whether it may send to a node that has not answered.
    pub(super) fn uses_missing_node(&self, traffic: &ClusterTraffic) -> bool {
        self.nodes.iter().any(|node| !traffic.listening.contains_key(node))
    }
}

/// The usual levels that change by the hour that began at `hour`, and is over.
///
/// An hour counts as four times its quietest quarter, so a burst or a periodic job makes no habit. Nothing is
/// learnt from a failure, or while nobody signs in.
pub fn learnt_levels(
    known: &[KnownGateway],
    traffic: &ClusterTraffic,
    hour: Timestamp,
) -> Vec<(RadiusGateway, u8)> {
    let quarters = [0, 1, 2, 3].map(|quarter| hour.plus_ms(quarter * QUARTER_MS));
    let activity = |gateway: RadiusGateway| {
        let own = traffic.gateways.get(&gateway);
        quarters.map(|quarter| own.map_or(0, |it| it.activity_at(quarter)))
    };
    if known.iter().all(|it| activity(it.gateway) == [0; 4]) {
        return Vec::new();
    }
    let watched = known.iter().filter(|it| {
        it.fault.is_none() && !it.uses_missing_node(traffic) && it.watched_since(traffic) <= hour
    });
    let changed = watched.filter_map(|it| {
        let seen = activity(it.gateway).into_iter().min()?.saturating_mul(4);
        let level = it.habits.next_level(hour, seen);
        (level != it.habits.at(hour)).then_some((it.gateway, level))
    });
    changed.collect()
}
