//! Known gateways that fail, are blocked or are silent. A stranger's packets are no cause.

mod wording;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use watchword_auth::{DropRun, Judgement, KnownGateway, judge_gateways};
use watchword_core::gateway::{GatewayFaultCause, RadiusGateway};
use watchword_core::id::ClientId;
use watchword_core::time::{MINUTE_MS, Timestamp};
use watchword_domain_applications::client::requests::sighting::has_gateway_at;

use self::wording::cause;
use super::node::has_quorum;
use crate::diagnosis::cause::Cause;
use crate::diagnosis::facts::Facts;

/// More gateways, or applications, with the same fault are one cause.
const SINGLE_MAX: usize = 3;
/// Why a node may drop authentic requests. Other drops are judged by [`judge_gateways`].
const LIMITS: [&str; 3] = ["too_fast", "goes_round", "reply_too_long"];
/// So many drops for such a reason are a fault, if the latest is no older than so many milliseconds.
const LIMIT_DROPS_MIN: u64 = 3;
const LIMIT_AGE_MAX_MS: u64 = 2 * MINUTE_MS;

/// What is wrong with a gateway.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    WrongSecret,
    Unsigned,
    NewAddress,
    Unmatched,
    Silent,
    Blocked,
    /// Its application was removed.
    Removed,
    /// Its address was removed from its application.
    Unlisted,
    Limit(&'static str),
}

struct Finding {
    gateway: RadiusGateway,
    fault: Fault,
    since: Timestamp,
    /// The verdict behind it, if it is one of [`judge_gateways`].
    judged: Option<GatewayFaultCause>,
}

pub(super) fn causes(facts: &Facts<'_>) -> Vec<Cause> {
    let mut findings = blocked(facts);
    findings.extend(unconfigured(facts));
    findings.extend(judged(facts));
    findings.extend(limited(facts));
    // A gateway has one fault. An administrator's act explains the others.
    let mut seen = BTreeSet::new();
    let mut by_fault = BTreeMap::<Fault, BTreeMap<ClientId, Vec<Finding>>>::new();
    for finding in findings.into_iter().filter(|it| seen.insert(it.gateway)) {
        let by_client = by_fault.entry(finding.fault).or_default();
        by_client.entry(finding.gateway.client).or_default().push(finding);
    }
    let mut causes = Vec::new();
    for (fault, by_client) in by_fault {
        if by_client.len() > SINGLE_MAX {
            let all: Vec<_> = by_client.into_values().flatten().collect();
            causes.extend(cause(facts, &all));
            continue;
        }
        for group in by_client.into_values() {
            let is_one = group.len() > SINGLE_MAX || fault == Fault::Removed;
            let size = if is_one { group.len() } else { 1 };
            causes.extend(group.chunks(size).filter_map(|findings| cause(facts, findings)));
        }
    }
    causes
}

fn judged(facts: &Facts<'_>) -> Vec<Finding> {
    let known = KnownGateway::all(facts.state, facts.period.now);
    let finding = |it: Judgement| Finding {
        gateway: it.gateway,
        fault: match it.cause {
            GatewayFaultCause::WrongSecret => Fault::WrongSecret,
            GatewayFaultCause::Unsigned => Fault::Unsigned,
            GatewayFaultCause::NewAddress(_) => Fault::NewAddress,
            GatewayFaultCause::Unmatched => Fault::Unmatched,
            GatewayFaultCause::Silent(_) => Fault::Silent,
        },
        since: it.since,
        judged: Some(it.cause),
    };
    let mut findings: Vec<_> =
        judge_gateways(&known, &facts.traffic).into_iter().map(finding).collect();
    if !has_quorum(facts) {
        findings.retain(|it| it.fault != Fault::Silent);
    }
    findings
}

/// The drops of the period at `address` for this reason.
fn drops<'a>(facts: &'a Facts<'_>, address: IpAddr, cause: &str) -> Option<&'a DropRun> {
    let runs = facts.traffic.drops.get(&address)?.iter();
    let runs = runs.filter(|run| run.cause == cause && facts.period.count(&run.minutes) > 0);
    runs.max_by_key(|run| run.last)
}

/// A blocked gateway that sends nothing makes no sign-in fail.
fn blocked(facts: &Facts<'_>) -> Vec<Finding> {
    let finding = |gateway: RadiusGateway| {
        let since = drops(facts, gateway.address, "gateway_blocked")?.first;
        Some(Finding { gateway, fault: Fault::Blocked, since, judged: None })
    };
    facts.state.blocked_gateways().into_iter().filter_map(finding).collect()
}

/// Gateways through which users have signed in, and that no application has any more.
fn unconfigured(facts: &Facts<'_>) -> Vec<Finding> {
    let mut senders = BTreeSet::new();
    for sign_in in &facts.sign_ins {
        if let Some(sender) = &sign_in.attempt.gateway
            && facts.traffic.drops.contains_key(&sender.address)
        {
            senders.insert(RadiusGateway { client: sign_in.client, address: sender.address });
        }
    }
    let finding = |gateway: RadiusGateway| {
        let run = drops(facts, gateway.address, "unknown_client")?;
        let exists = facts.state.client(gateway.client).is_some();
        let fault = if exists { Fault::Unlisted } else { Fault::Removed };
        let finding = Finding { gateway, fault, since: run.first, judged: None };
        (!has_gateway_at(facts.state, gateway.address)).then_some(finding)
    };
    senders.into_iter().filter_map(finding).collect()
}

fn limited(facts: &Facts<'_>) -> Vec<Finding> {
    let finding = |gateway: RadiusGateway| {
        LIMITS.into_iter().find_map(|cause| {
            let run = drops(facts, gateway.address, cause)?;
            let is_current = facts.period.now.ms_since(run.last) <= LIMIT_AGE_MAX_MS;
            let finding =
                Finding { gateway, fault: Fault::Limit(cause), since: run.first, judged: None };
            (is_current && facts.period.count(&run.minutes) >= LIMIT_DROPS_MIN).then_some(finding)
        })
    };
    let all = facts.traffic.gateways.keys().copied();
    all.filter(|it| facts.traffic.drops.contains_key(&it.address)).filter_map(finding).collect()
}
