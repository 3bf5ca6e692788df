//! The record of one node as it is sent, and the sum over all nodes.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use watchword_core::gateway::RadiusGateway;
use watchword_core::id::ClientId;
use watchword_core::node::NodeId;
use watchword_core::time::{MINUTE_MS, Timestamp};

use super::{DropRun, DroppedCaller};

/// How many minutes a node remembers in detail, including the current one.
pub const TRAFFIC_MINUTES: u32 = 20;
/// For how many quarters of an hour it remembers each gateway's activity.
pub(super) const QUARTERS: usize = 16;
pub(super) const QUARTER_MS: u64 = 15 * MINUTE_MS;
pub(super) const WINDOW_MS: u64 = TRAFFIC_MINUTES as u64 * MINUTE_MS;
pub(super) const HORIZON_MS: u64 = QUARTERS as u64 * QUARTER_MS;
/// See [`MinuteCounts::activity`].
const MINUTE_ACTIVITY_MAX: u8 = 4;

/// What one node has seen.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TrafficReport {
    /// The node.
    pub node: NodeId,
    /// Its wall clock.
    pub now: Timestamp,
    /// Since when it has served without a break.
    pub since: Timestamp,
    /// Earlier requests are missing from the counts, as after a restart.
    pub counted_since: Timestamp,
    /// The gateways that have sent requests in the last day.
    pub gateways: Vec<GatewayTraffic>,
    /// The packets without a reply.
    pub drops: Vec<DropRun>,
    /// The usernames in them.
    pub callers: Vec<DroppedCaller>,
    /// The recent minutes since 1970, each with the drops that have found no room.
    pub unlisted_drops: Vec<(u32, u32)>,
}

/// How a report names a gateway. Types of the state derive no layout.
#[derive(Serialize, Deserialize)]
#[serde(remote = "RadiusGateway")]
struct GatewayFields {
    client: ClientId,
    address: IpAddr,
}

/// The Access-Requests of one gateway.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GatewayTraffic {
    /// The gateway.
    #[serde(with = "GatewayFields")]
    pub gateway: RadiusGateway,
    /// When a request has last proved that it knows the shared secret.
    pub last_heard: Option<Timestamp>,
    /// The recent minutes with requests, oldest first.
    pub minutes: Vec<MinuteCounts>,
    /// The activity in the quarter of an hour of `last_heard`, and in those before it.
    quarters: [u8; QUARTERS],
}

/// One minute of one gateway. It is sent as a list, because there may be many.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "[u32; 6]", into = "[u32; 6]")]
pub struct MinuteCounts {
    /// Minutes since 1970.
    pub minute: u32,
    /// Authentic requests that began a sign-in.
    pub heard: u32,
    /// Requests that did not show whether their sender knows the secret, such as unsigned CHAP.
    pub unproven: u32,
    /// Access-Accepts.
    pub allowed: u32,
    /// Access-Rejects.
    pub denied: u32,
    /// Requests that were processed, and got no reply.
    pub unanswered: u32,
}

/// What all nodes that answered have seen.
#[derive(Clone, Debug, Default)]
pub struct ClusterTraffic {
    /// When they were asked.
    pub now: Timestamp,
    /// These nodes, and since when each has served without a break.
    pub listening: BTreeMap<NodeId, Timestamp>,
    /// The sum for each gateway.
    pub gateways: BTreeMap<RadiusGateway, GatewayTraffic>,
    /// For each source address, one run for each cause.
    pub drops: BTreeMap<IpAddr, Vec<DropRun>>,
    /// One for each name, address and cause.
    pub callers: Vec<DroppedCaller>,
}

impl ClusterTraffic {
    /// The sum of `reports`. A node whose clock is far from `now` counts as one that has not answered.
    pub fn merge(reports: &[TrafficReport], now: Timestamp) -> Self {
        let mut sum = Self { now, ..Self::default() };
        let mut callers = BTreeMap::<_, DroppedCaller>::new();
        for report in reports.iter().filter(|it| it.now.0.abs_diff(now.0) <= MINUTE_MS) {
            sum.listening.insert(report.node, report.since);
            for traffic in &report.gateways {
                match sum.gateways.entry(traffic.gateway) {
                    Entry::Vacant(new) => _ = new.insert(traffic.clone()),
                    Entry::Occupied(known) => known.into_mut().add(traffic),
                }
            }
            for run in &report.drops {
                let runs = sum.drops.entry(run.address).or_default();
                match runs.iter_mut().find(|it| it.cause == run.cause) {
                    Some(known) => known.add(run),
                    None => runs.push(run.clone()),
                }
            }
            for caller in &report.callers {
                match callers.entry((&caller.name, caller.address, &caller.cause)) {
                    Entry::Vacant(new) => _ = new.insert(caller.clone()),
                    Entry::Occupied(known) => known.into_mut().add(caller),
                }
            }
        }
        sum.callers = callers.into_values().collect();
        sum
    }

    /// When `gateway` has last sent an authentic request to any of the nodes.
    pub fn last_heard(&self, gateway: RadiusGateway) -> Option<Timestamp> {
        self.gateways.get(&gateway)?.last_heard
    }

    pub(super) fn minutes(&self, gateway: RadiusGateway) -> &[MinuteCounts] {
        self.gateways.get(&gateway).map_or(&[], |it| &it.minutes)
    }
}

impl GatewayTraffic {
    pub(super) fn new(gateway: RadiusGateway) -> Self {
        Self { gateway, last_heard: None, minutes: Vec::new(), quarters: [0; QUARTERS] }
    }

    /// The activity in the quarter of an hour that contains `time`.
    pub(super) fn activity_at(&self, time: Timestamp) -> u8 {
        let age = self.last_heard.and_then(|heard| quarters_between(time, heard));
        let activity = age.and_then(|age| self.quarters.get(age)).copied().unwrap_or(0);
        activity.min(15 * MINUTE_ACTIVITY_MAX)
    }

    pub(super) fn count_sign_in(&mut self, now: Timestamp) {
        self.advance_to(now);
        let Some(counts) = self.counts(minute_of(now)) else { return };
        let before = counts.activity();
        counts.heard = counts.heard.saturating_add(1);
        let added = counts.activity() - before;
        let [latest, ..] = &mut self.quarters;
        *latest = latest.saturating_add(added);
    }

    /// Makes `heard` the time of the latest authentic request, unless there is a later one.
    pub(super) fn advance_to(&mut self, heard: Timestamp) {
        let passed = self.last_heard.and_then(|earlier| quarters_between(earlier, heard));
        let passed = passed.unwrap_or(0).min(QUARTERS);
        self.quarters.rotate_right(passed);
        self.quarters.iter_mut().take(passed).for_each(|activity| *activity = 0);
        self.last_heard = self.last_heard.max(Some(heard));
    }

    /// The counts of `minute`, which are added if need be.
    pub(super) fn counts(&mut self, minute: u32) -> Option<&mut MinuteCounts> {
        let place = self.minutes.partition_point(|it| it.minute < minute);
        if self.minutes.get(place).is_none_or(|it| it.minute != minute) {
            self.minutes.insert(place, MinuteCounts { minute, ..MinuteCounts::default() });
        }
        self.minutes.get_mut(place)
    }

    fn add(&mut self, other: &Self) {
        let mut other = other.clone();
        if let Some(heard) = self.last_heard.max(other.last_heard) {
            self.advance_to(heard);
            other.advance_to(heard);
        }
        for (sum, activity) in self.quarters.iter_mut().zip(other.quarters) {
            *sum = sum.saturating_add(activity);
        }
        for counts in other.minutes {
            let Some(sum) = self.counts(counts.minute) else { continue };
            sum.heard = sum.heard.saturating_add(counts.heard);
            sum.unproven = sum.unproven.saturating_add(counts.unproven);
            sum.allowed = sum.allowed.saturating_add(counts.allowed);
            sum.denied = sum.denied.saturating_add(counts.denied);
            sum.unanswered = sum.unanswered.saturating_add(counts.unanswered);
        }
    }
}

impl MinuteCounts {
    /// A low estimate of the independent sign-ins. Users try twice, and scripts send bursts.
    pub(super) fn activity(&self) -> u8 {
        u8::try_from(self.heard.div_ceil(2)).unwrap_or(u8::MAX).min(MINUTE_ACTIVITY_MAX)
    }
}

impl From<[u32; 6]> for MinuteCounts {
    fn from([minute, heard, unproven, allowed, denied, unanswered]: [u32; 6]) -> Self {
        Self { minute, heard, unproven, allowed, denied, unanswered }
    }
}

impl From<MinuteCounts> for [u32; 6] {
    fn from(it: MinuteCounts) -> Self {
        [it.minute, it.heard, it.unproven, it.allowed, it.denied, it.unanswered]
    }
}

pub(super) fn minute_of(time: Timestamp) -> u32 {
    u32::try_from(time.0 / MINUTE_MS).unwrap_or(u32::MAX)
}

/// The first minute of the last `count`.
pub(super) fn first_of_last(count: u32, now: Timestamp) -> u32 {
    minute_of(now).saturating_add(1).saturating_sub(count)
}

/// When the period of `length_ms` that contains `time` has begun.
pub(super) fn start_of(length_ms: u64, time: Timestamp) -> Timestamp {
    time.minus_ms(time.0 % length_ms)
}

/// How many quarters of an hour begin after `earlier`, up to `later`. `None`: `later` is in an earlier one.
fn quarters_between(earlier: Timestamp, later: Timestamp) -> Option<usize> {
    usize::try_from((later.0 / QUARTER_MS).checked_sub(earlier.0 / QUARTER_MS)?).ok()
}
