//! The counts behind a diagnosis: by gateway, by node and by reason.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use watchword_admin_kit::history::attempt::last_client_name;
use watchword_admin_kit::history::audit::linked_view;
use watchword_api::{
    self as api, AuditView, CauseCode, HealthLevel, NodeTraffic, OtherGateways, Permission,
    ReasonCode, ReasonTally, RequestCounts,
};
use watchword_auth::{GatewayTraffic, TrafficReport};
use watchword_base::clock::rfc3339;
use watchword_base::output::escaped;
use watchword_core::gateway::RadiusGateway;
use watchword_core::time::Timestamp;

use super::cause::{Cause, Effect};
use super::facts::{Facts, Period};

/// The most gateways that are listed.
const GATEWAYS_MAX: usize = 10;
/// The most changes that are listed, besides those to which a cause is linked.
const CHANGES_MAX: usize = 10;

/// The requests of gateways.
#[derive(Default)]
pub(super) struct Traffic {
    pub(super) total: RequestCounts,
    pub(super) gateways: Vec<api::GatewayTraffic>,
    pub(super) other_gateways: Option<OtherGateways>,
    pub(super) nodes: Vec<NodeTraffic>,
}

#[derive(Default)]
struct Row {
    counts: RequestCounts,
    fault: Option<(CauseCode, Timestamp)>,
}

/// A stranger's packets count only among the [`reasons`].
pub(super) fn traffic(facts: &Facts<'_>, causes: &[Cause]) -> Traffic {
    if !facts.reader.sees_everybody {
        return Traffic::default();
    }
    let active = facts.state.active_gateways(facts.period.now);
    let mut rows: BTreeMap<RadiusGateway, Row> = active.map(|it| (it, Row::default())).collect();
    for (gateway, traffic) in &facts.traffic.gateways {
        let counts = counts_of(facts.period, traffic);
        if counts.sum() > 0 {
            rows.entry(*gateway).or_default().counts = counts;
        }
    }
    // Drops have only an address. If applications share one, they count for the one that fails.
    let mut senders: BTreeMap<_, _> = rows.keys().map(|it| (it.address, *it)).collect();
    for cause in causes {
        let Effect::Gateways(failing) = &cause.effect else { continue };
        for it in failing {
            rows.entry(it.gateway).or_default().fault = Some((cause.code(), it.since));
            senders.insert(it.gateway.address, it.gateway);
            senders.extend(it.new_address.map(|address| (address, it.gateway)));
        }
    }
    add_drops(facts, &senders, &mut rows);
    Traffic { nodes: nodes(facts, &senders), ..worst_first(facts, rows) }
}

fn counts_of(period: Period, traffic: &GatewayTraffic) -> RequestCounts {
    let mut counts = RequestCounts::default();
    for minute in traffic.minutes.iter().filter(|it| period.has_minute(it.minute)) {
        counts += RequestCounts {
            allowed: minute.allowed.into(),
            denied: minute.denied.into(),
            unanswered: minute.unanswered.into(),
        };
    }
    counts
}

/// A request that could not be decided is also a drop, unless the table of drops was full.
fn add_drops(
    facts: &Facts<'_>,
    senders: &BTreeMap<IpAddr, RadiusGateway>,
    rows: &mut BTreeMap<RadiusGateway, Row>,
) {
    let mut dropped = BTreeMap::<RadiusGateway, u64>::new();
    for run in facts.traffic.drops.values().flatten() {
        if let Some(gateway) = senders.get(&run.address) {
            *dropped.entry(*gateway).or_default() += facts.period.count(&run.minutes);
        }
    }
    for (gateway, count) in dropped {
        let counts = &mut rows.entry(gateway).or_default().counts;
        counts.unanswered = counts.unanswered.max(count);
    }
}

fn worst_first(facts: &Facts<'_>, rows: BTreeMap<RadiusGateway, Row>) -> Traffic {
    let mut rows: Vec<_> = rows.into_iter().collect();
    rows.sort_by_cached_key(|(_, row)| {
        (
            row.fault.is_none(),
            row.health(),
            Reverse(row.counts.unanswered),
            Reverse(row.counts.sum()),
        )
    });
    let (listed, others) = rows.split_at(rows.len().min(GATEWAYS_MAX));
    let other_gateways = (!others.is_empty()).then(|| OtherGateways {
        count: others.len() as u64,
        failing: others.iter().filter(|(_, row)| row.fault.is_some()).count() as u64,
        counts: sum(others.iter().map(|(_, row)| row.counts)),
    });
    Traffic {
        total: sum(rows.iter().map(|(_, row)| row.counts)),
        gateways: listed.iter().map(|(gateway, row)| row.view(facts, *gateway)).collect(),
        other_gateways,
        nodes: Vec::new(),
    }
}

fn sum(all: impl Iterator<Item = RequestCounts>) -> RequestCounts {
    let mut sum = RequestCounts::default();
    all.for_each(|counts| sum += counts);
    sum
}

impl Row {
    fn health(&self) -> HealthLevel {
        match self.fault {
            Some((CauseCode::GatewaySilent, _)) => HealthLevel::Warning,
            Some(_) => HealthLevel::Bad,
            None if 2 * self.counts.unanswered > self.counts.sum() => HealthLevel::Warning,
            None => HealthLevel::Good,
        }
    }

    fn view(&self, facts: &Facts<'_>, gateway: RadiusGateway) -> api::GatewayTraffic {
        let address = gateway.address.to_string();
        let name = facts.state.gateways().coverage.name(gateway);
        let health = self.health();
        let status = match self.fault {
            Some((code, _)) => code.title(),
            None if health == HealthLevel::Warning => "Mostly unanswered",
            None if self.counts.sum() == 0 => "Idle",
            None => "Normal",
        };
        let application = last_client_name(facts.state, gateway.client).unwrap_or_default();
        api::GatewayTraffic {
            name: if name.is_empty() { address.clone() } else { escaped(name).into_owned() },
            address,
            application: escaped(application).into_owned(),
            counts: self.counts,
            health,
            status: status.to_owned(),
            note: self
                .fault
                .map(|(_, since)| format!("Since {}", rfc3339(since)))
                .unwrap_or_default(),
        }
    }
}

fn nodes(facts: &Facts<'_>, senders: &BTreeMap<IpAddr, RadiusGateway>) -> Vec<NodeTraffic> {
    let counts = |report: &TrafficReport| {
        let counts = sum(report.gateways.iter().map(|it| counts_of(facts.period, it)));
        let drops = report.drops.iter().filter(|run| senders.contains_key(&run.address));
        let dropped: u64 = drops.map(|run| facts.period.count(&run.minutes)).sum();
        RequestCounts { unanswered: counts.unanswered.max(dropped), ..counts }
    };
    let all = facts.state.nodes().full().map(|(node, _)| {
        let report = facts.nodes.traffic.iter().find(|it| it.node == node);
        NodeTraffic {
            node,
            name: facts.node_name(node),
            counts: report.map(counts),
            minutes: report.and_then(|it| facts.period.minutes_covered_by(it)),
        }
    });
    all.collect()
}

/// Why sign-ins have failed at any application, and why RADIUS requests were dropped.
pub(super) fn reasons(facts: &Facts<'_>) -> Vec<ReasonTally> {
    let mut denials = BTreeMap::<ReasonCode, u64>::new();
    for sign_in in facts.sign_ins.iter().filter(|it| !it.is_allowed()) {
        *denials.entry(sign_in.code()).or_default() += 1;
    }
    let mut drops = BTreeMap::<&str, u64>::new();
    if facts.reader.sees_everybody {
        for run in facts.traffic.drops.values().flatten() {
            *drops.entry(&run.cause).or_default() += facts.period.count(&run.minutes);
        }
        let unlisted = facts.nodes.traffic.iter().map(|it| facts.period.count(&it.unlisted_drops));
        drops.insert("unlisted", unlisted.sum());
    }
    let denials = denials.into_iter().map(|(code, count)| ReasonTally {
        code: code.to_string(),
        label: code.label().to_owned(),
        dropped: false,
        count,
    });
    let drops = drops.into_iter().map(|(cause, count)| ReasonTally {
        code: cause.to_owned(),
        label: drop_label(cause),
        dropped: true,
        count,
    });
    let mut all: Vec<_> = denials.chain(drops).filter(|it| it.count > 0).collect();
    all.sort_by_key(|it| Reverse(it.count));
    all
}

/// The label of the metric of dropped requests, for people.
pub(super) fn drop_label(cause: &str) -> String {
    let label = match cause {
        "unknown_client" => "No application for this IP address",
        "unknown_nas_identifier" => "Unknown NAS-Identifier",
        "ambiguous_client" => "Ambiguous RADIUS client",
        "bad_message_authenticator" => "Shared secret mismatch (Message-Authenticator)",
        "secret_mismatch" => "Shared secret mismatch (password)",
        "no_message_authenticator" => "Message-Authenticator missing",
        "proxy_state_unsigned" => "Proxied request without Message-Authenticator",
        "gateway_blocked" => "Gateway blocked",
        "goes_round" => "RADIUS proxy loop",
        "too_fast" => "Rate limit exceeded",
        "overload" => "Node overloaded",
        "undecided" => "Not decided (outage, or no response from the user)",
        "reply_too_long" => "Reply too long",
        "drill" => "Failover drill",
        "unlisted" => "Too many senders to list",
        other => return format!("Invalid request ({})", other.replace('_', " ")),
    };
    label.to_owned()
}

/// `None`: the reader may not see the audit log.
pub(super) fn changes(facts: &Facts<'_>, causes: &[Cause]) -> Option<Vec<AuditView>> {
    if !facts.permits(Permission::SeeChanges) {
        return None;
    }
    let linked: BTreeSet<_> = causes.iter().filter_map(Cause::change).collect();
    let all = facts.changes.listed.iter();
    let visible = all.filter(|it| facts.permits_for(Permission::SeeChanges, it.event.user));
    let listed = visible.enumerate().filter_map(|(place, it)| {
        let is_listed = place < CHANGES_MAX || linked.contains(&it.number);
        is_listed.then(|| linked_view(facts.state, it.number, &it.event))
    });
    Some(listed.collect())
}
