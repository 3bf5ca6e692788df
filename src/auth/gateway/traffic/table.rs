//! The counts of one node. Time is an input, so that tests can run years of traffic.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use smol_str::SmolStr;
use watchword_core::gateway::RadiusGateway;
use watchword_core::id::UserId;
use watchword_core::node::NodeId;
use watchword_core::time::{DAY_MS, MINUTE_MS, Timestamp};

use super::drops::Drops;
use super::report::{first_of_last, minute_of};
use super::{DroppedRequest, GatewayTraffic, TRAFFIC_MINUTES, TrafficReport};

/// With these two limits, a report fits into a message between nodes.
const GATEWAYS_MAX: usize = 20_000;
const REPORTED_MINUTES_MAX: usize = 150_000;

/// What has happened to an Access-Request that was not dropped at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TrafficEvent {
    /// It begins a sign-in, and has proved that its sender knows the secret.
    Heard,
    /// It continues a sign-in, and has proved the same.
    Continued,
    /// It does not show whether its sender knows the secret.
    Unproven,
    /// It was answered with Access-Accept.
    Allowed,
    /// It was answered with Access-Reject.
    Denied,
    /// It got no reply.
    Unanswered,
}

/// The recent requests at one node.
#[derive(Default)]
pub struct TrafficTable {
    gateways: BTreeMap<RadiusGateway, GatewayTraffic>,
    drops: Drops,
    pruned_minute: u32,
    started: Timestamp,
}

impl TrafficTable {
    /// An empty table that counts from `now` on.
    pub fn new(now: Timestamp) -> Self {
        Self { started: now, ..Self::default() }
    }

    /// Counts `event`. A result counts only for a gateway whose request was counted.
    pub fn note(&mut self, gateway: RadiusGateway, event: TrafficEvent, now: Timestamp) {
        use TrafficEvent::{Allowed, Continued, Denied, Heard, Unanswered, Unproven};
        let may_add =
            matches!(event, Heard | Continued | Unproven) && self.gateways.len() < GATEWAYS_MAX;
        let traffic = match self.gateways.entry(gateway) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) if may_add => new.insert(GatewayTraffic::new(gateway)),
            Entry::Vacant(_) => return,
        };
        let minute = minute_of(now);
        let count = match event {
            Heard => return traffic.count_sign_in(now),
            Continued => return traffic.advance_to(now),
            Unproven => traffic.counts(minute).map(|it| &mut it.unproven),
            Allowed => traffic.counts(minute).map(|it| &mut it.allowed),
            Denied => traffic.counts(minute).map(|it| &mut it.denied),
            Unanswered => traffic.counts(minute).map(|it| &mut it.unanswered),
        };
        if let Some(count) = count {
            *count = count.saturating_add(1);
        }
    }

    /// Counts a dropped packet. `name` is its username, or empty, and `user` whom that means.
    pub fn note_drop(
        &mut self,
        request: DroppedRequest,
        name: SmolStr,
        user: Option<UserId>,
        now: Timestamp,
    ) {
        self.drops.note(request, name, user, now);
    }

    /// The report of `node`, which has served without a break `since` that time.
    pub fn report(&mut self, node: NodeId, since: Timestamp, now: Timestamp) -> TrafficReport {
        self.prune(now);
        let mut gateways: Vec<_> = self.gateways.values().cloned().collect();
        let mut minutes = TRAFFIC_MINUTES;
        let mut counted_since = self.started;
        while gateways.iter().map(|it| it.minutes.len()).sum::<usize>() > REPORTED_MINUTES_MAX {
            minutes -= 1;
            let first = first_of_last(minutes, now);
            counted_since = counted_since.max(Timestamp(u64::from(first) * MINUTE_MS));
            for traffic in &mut gateways {
                traffic.minutes.retain(|it| (first..=minute_of(now)).contains(&it.minute));
            }
        }
        TrafficReport {
            node,
            now,
            since,
            counted_since,
            gateways,
            drops: self.drops.runs(),
            callers: self.drops.callers(),
            unlisted_drops: self.drops.unlisted(),
        }
    }

    pub(super) fn forget_callers(&mut self) {
        self.drops.forget_callers();
    }

    /// Forgets what is old. That reads everything, so it happens once a minute.
    pub(super) fn prune(&mut self, now: Timestamp) {
        if self.pruned_minute == minute_of(now) {
            return;
        }
        self.pruned_minute = minute_of(now);
        let first = first_of_last(TRAFFIC_MINUTES, now);
        self.gateways.retain(|_, traffic| {
            traffic.minutes.retain(|it| it.minute >= first);
            !traffic.minutes.is_empty()
                || traffic.last_heard.is_some_and(|heard| now.ms_since(heard) < DAY_MS)
        });
        self.drops.prune(now);
    }
}
