//! What somebody should know now: a node is down, a provider fails, a user has reported a fraud.
//!
//! An alert is true for as long as its cause is, and any node can find that out. Only what was sent is stored.

mod audit_notice;
mod fraud;
pub(crate) mod gauge;
mod guessing;
mod heartbeat;
mod learners;
mod outbox;
mod own_file;
mod recipient;
mod send;
mod this_node;

use std::collections::BTreeMap;

use watchword_admin_kit::history::statistics::by_hour::HourlyCounts;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{
    self as api, AlertCode, AlertKind, AlertView, LeaseState, LeaseView, StatusView,
};
use watchword_base::{clock, compiled_here};
use watchword_core::access::permission::Permission;
use watchword_core::access::role::UserScope;
use watchword_core::login::attempt::{Attempts, Verdict};
use watchword_core::node::{Node, NodeId};
use watchword_core::outbox::address_digest as digest;
use watchword_core::state::State;
use watchword_core::time::{HOUR_MS, Timestamp};
use watchword_domain_applications::api_key::owner;
use watchword_domain_applications::gateway::{alert, fault_alert, secret};
use watchword_domain_applications::logout::alert::overdue_alerts;
use watchword_domain_operations::backup::schedule::alerts_of_backups;
use watchword_domain_operations::cluster::lease::alert::{of_lease, of_leases};
use watchword_domain_operations::cluster::lease::view::leases;
use watchword_domain_operations::cluster::status::DISK_BYTES_MIN;
use watchword_domain_operations::cluster::upgrade_schedule::Schedule;
use watchword_domain_operations::cluster::{readiness, site};
use watchword_domain_operations::https::eap::expiry_alert;
use watchword_domain_operations::https::view::renewal_alert;
use watchword_domain_operations::restore_review;
use watchword_domain_provisioning::sync::alert::alerts_of_sources;
use watchword_domain_users::recovery::approval;

use crate::{Admin, Dispatcher};

const WEEK_HOURS: u64 = 7 * 24;
/// With how many earlier weeks the refusals of an hour are compared: at least, and at most.
const WEEKS: [u64; 2] = [2, 8];
/// Fewer refusals in an hour are never unusual.
const REFUSALS_MIN: u64 = 20;
/// How many of those may be one user's. A mail client with an old password is denied all day.
const REFUSALS_OF_USER_MAX: u64 = 5;
/// So does a node whose writes to the log take this long, in milliseconds.
const DISK_SLOW_MS: u64 = 1_000;

#[compiled_here]
impl Handler<api::ListAlerts> for Dispatcher {
    async fn handle(&self, caller: &Caller, _: api::ListAlerts) -> Result<Vec<AlertView>> {
        let admin = &self.admin(caller);
        // Both wait for other nodes, so they wait together.
        let known = admin.cluster.state();
        let (state, statuses) =
            tokio::join!(admin.state_for(api::ListAlerts::NEEDS), admin.statuses(&known));
        admin.alerts(state?, statuses).await
    }
}

impl Admin {
    /// The alerts that the caller may see, given the `statuses` of the nodes.
    async fn alerts(&self, state: State, statuses: Vec<StatusView>) -> Result<Vec<AlertView>> {
        let sees_nodes = state.check_some(&self.context.actor, Permission::SeeNodes).is_ok();
        let mut alerts = self.alerts_of_nodes(&state, statuses);
        alerts.extend(renewal_alert(&state));
        alerts.extend(expiry_alert(&state));
        alerts.extend(overdue_alerts(&state, clock::now()));
        alerts.extend(alert::alerts(&state, clock::now()));
        alerts.extend(crate::emergency::alerts(&state, clock::now().max(state.time())));
        alerts.extend(fault_alert::alerts(&state));
        alerts.extend(secret::alerts(&state, clock::now()));
        alerts.extend(Schedule::of(&state).and_then(|it| it.alert(&state, clock::now())));
        alerts.retain(|alert| sees_nodes || alert.kind.stops_logins());
        let reach = state.reach(&self.context.actor, api::ListAlerts::NEEDS)?;
        let now = clock::now().max(state.time());
        alerts.extend(restore_review::alert(&state));
        alerts.extend(approval::alerts(&state, &reach, now));
        if state.check_some(&self.context.actor, api::ListSources::NEEDS).is_ok() {
            alerts.extend(alerts_of_sources(&state, now));
        }
        if sees_nodes || state.check_some(&self.context.actor, api::ShowBackups::NEEDS).is_ok() {
            alerts.extend(alerts_of_backups(&state, now));
        }
        if state.check_some(&self.context.actor, api::ListKeys::NEEDS).is_ok() {
            alerts.extend(owner::alerts(&state, now));
        }
        alerts.extend(guessing::alerts(&state, &reach, now));
        let of_logins = self.history.with_statistics(move |statistics| {
            let Some(statistics) = statistics else { return Ok(Vec::new()) };
            let frauds = fraud::alerts(&state, statistics, &reach, now);
            let refusals = unusual_refusals(&statistics.hours, state.attempts(), now)
                .filter(|_| reach == UserScope::Everybody);
            Ok(frauds.into_iter().chain(refusals).collect())
        });
        alerts.extend(of_logins.await?);
        // Several nodes may notice the same.
        let mut distinct = BTreeMap::new();
        for alert in alerts {
            // Requests from one address may be dropped for several causes.
            let cause = alert.code.filter(|_| can_be_forged(&alert)).map(|code| code.to_string());
            distinct.entry((alert.kind, alert.subject.clone(), cause)).or_insert(alert);
        }
        Ok(distinct.into_values().collect())
    }

    fn alerts_of_nodes(&self, state: &State, statuses: Vec<StatusView>) -> Vec<AlertView> {
        let own = self.status();
        // It cannot tell whether the others are down, nor what they could still lose.
        if own.state_age_seconds.is_some() {
            // The nodes that it still reaches are cut off with it.
            let reported = statuses.into_iter().flat_map(of_status);
            let reported = reported.filter(|alert| alert.kind != AlertKind::Leader);
            return reported.chain(of_cut_off(&own)).collect();
        }
        let down = state.nodes().present().filter(|(id, _)| own.down.contains(id));
        let mut alerts: Vec<_> = down.map(|(id, node)| silent(id, node)).collect();
        if own.failure_tolerance == 0 && own.voters.len() > 1 {
            let text =
                "The cluster has no fault tolerance. If another node fails, users cannot sign in.";
            alerts.push(AlertCode::NoRedundancy.about("", text.to_owned()));
        }
        alerts.extend(own.survival.as_ref().and_then(|it| site::alert(it, state.nodes())));
        let mut peers = self.cluster.status().peers;
        peers.retain(|peer| statuses.iter().all(|status| status.node != peer.id));
        alerts.extend(peers.iter().filter_map(readiness::of_peer));
        alerts.extend(readiness::of_states(&statuses));
        alerts.extend(statuses.into_iter().flat_map(of_status));
        // What a deputy has said about itself comes first, and so counts.
        alerts.extend(of_leases(&leases(self, state)));
        alerts
    }
}

/// Whether an alert is only shown. Every new cluster has an unsaved recovery key, which must page nobody.
fn is_never_sent(alert: &AlertView) -> bool {
    can_be_forged(alert) || alert.code == Some(AlertCode::RecoveryKeyUnsaved)
}

/// Anybody can send a packet under a gateway's address, and must not fill a mailbox by that.
fn can_be_forged(alert: &AlertView) -> bool {
    let is_own_failure = matches!(
        alert.code,
        Some(
            AlertCode::LogoutFailed
                | AlertCode::LdapPortUnavailable
                | AlertCode::DisconnectFailed
                | AlertCode::DisconnectPending
        )
    );
    let is_confirmed = alert.code.is_some_and(AlertCode::is_gateway_fault);
    alert.kind == AlertKind::Gateway && !is_own_failure && !is_confirmed
}

/// The alerts of a node that reaches no leader. It can speak only for its own site.
fn of_cut_off(own: &StatusView) -> Vec<AlertView> {
    let node = own.node;
    let leases = own.alone.leases.iter().filter(|lease| own.site.as_ref() == Some(&lease.site));
    let is_alone = |lease: &LeaseView| lease.deputy == node && lease.state == LeaseState::Alone;
    let text = format!(
        "Node {node} cannot reach the cluster leader and cannot process sign-ins. The node is \
         disconnected, or the cluster has lost quorum. If most nodes are lost for good, back up a \
         surviving node, and then run `watchword recover` on it."
    );
    let stopped = match own.not_ready_code {
        // Such a node does not stand for election, so the missing leader may be only a symptom.
        Some(
            AlertCode::ClockOutOfSync | AlertCode::DataInconsistent | AlertCode::DuplicateNode,
        ) => readiness::of_node(own),
        _ if leases.clone().any(is_alone) => None,
        _ => Some(AlertCode::NodeDisconnected.about(node, text)),
    };
    // The leader has sent the others, or will.
    let of_site = leases.flat_map(of_lease);
    let of_site =
        of_site.filter(|alert| matches!(alert.kind, AlertKind::Alone | AlertKind::Deputy));
    // A new address that nobody reaches may be the cause.
    let of_file = own.alerts.iter().filter(|it| it.code == Some(AlertCode::NodeConfigDiffers));
    stopped.into_iter().chain(of_site).chain(of_file.cloned()).collect()
}

/// The alert about a node that is down. At night, its name and its site say more than its id.
pub(crate) fn silent(id: NodeId, node: &Node) -> AlertView {
    let known_as =
        [node.name.as_deref(), node.is_witness.then_some("witness"), node.site.as_deref()];
    let known_as = known_as.into_iter().flatten().collect::<Vec<_>>().join(", ");
    let known_as = if known_as.is_empty() { known_as } else { format!(" ({known_as})") };
    AlertCode::NodeDown
        .about(id, format!("Node {id} at {}{known_as} is not responding.", node.address))
}

/// What a node says about itself.
fn of_status(status: StatusView) -> Vec<AlertView> {
    let not_ready = readiness::of_node(&status);
    // By a wrong clock, any certificate may seem to have expired.
    let knows_time = status.not_ready_code != Some(AlertCode::ClockOutOfSync);
    let StatusView {
        node, certificates, disk_free_bytes, disk_latency_ms, alone, mut alerts, ..
    } = status;
    alerts.extend(not_ready);
    let as_deputy = alone.leases.iter().filter(|lease| lease.deputy == node);
    alerts.extend(as_deputy.flat_map(of_lease));
    alerts.extend(certificates.into_iter().filter(|_| knows_time).filter_map(|one| {
        let text = format!("Certificate \"{}\" on node {node} {}.", one.name, one.warning?);
        Some(AlertCode::CertificateExpiring.about(format!("{node} {}", one.name), text))
    }));
    alerts.extend(disk_free_bytes.filter(|free| *free < DISK_BYTES_MIN).map(|free| {
        AlertCode::DiskSpaceLow.about(
            node,
            format!("Node {node} has only {} MB of free disk space.", free / 1_000_000),
        )
    }));
    alerts.extend(disk_latency_ms.filter(|ms| *ms >= DISK_SLOW_MS).map(|ms| {
        let text = format!(
            "Disk writes on node {node} take {ms} ms, so sign-ins may be slow or time out. Check \
             the node's storage."
        );
        AlertCode::DiskSlow.about(format!("{node} {}", AlertCode::DiskSlow), text)
    }));
    alerts
}

/// Says so if this hour has twice as many refusals as the same hour of any earlier week.
fn unusual_refusals(
    hours: &HourlyCounts,
    attempts: &Attempts,
    now: Timestamp,
) -> Option<AlertView> {
    let refused = |hour: u64| -> u64 {
        let endings = hours.within(hour..hour + 1);
        endings.filter(|(_, ending, _)| ending.verdict.is_err()).map(|(.., count)| count).sum()
    };
    let ([weeks_min, weeks_max], hour) = (WEEKS, now.0 / HOUR_MS);
    let weeks = (hour.saturating_sub(hours.first()?) / WEEK_HOURS).min(weeks_max);
    let usual = (1..=weeks).map(|week| refused(hour - week * WEEK_HOURS)).max()?;
    let count = refused(hour);
    let is_unusual = weeks >= weeks_min
        && count > 2 * usual
        && count >= REFUSALS_MIN + repeated_refusals(attempts, hour);
    is_unusual.then(|| {
        let text = format!(
            "{count} sign-ins were denied this hour. The maximum for the same hour over the \
             previous {weeks} weeks was {usual}."
        );
        AlertCode::UnusualDenials.about("", text)
    })
}

/// The refusals since the start of `hour` that exceed [`REFUSALS_OF_USER_MAX`] for their user.
fn repeated_refusals(attempts: &Attempts, hour: u64) -> u64 {
    let latest = (attempts.first()..attempts.next()).rev().map_while(|number| attempts.get(number));
    let mut counts = BTreeMap::new();
    for attempt in latest.take_while(|attempt| attempt.time.0 / HOUR_MS >= hour) {
        if let (Verdict::Refused(_), Some(user)) = (attempt.verdict, attempt.user) {
            *counts.entry(user).or_insert(0_u64) += 1;
        }
    }
    counts.into_values().map(|count| count.saturating_sub(REFUSALS_OF_USER_MAX)).sum()
}

#[cfg(test)]
mod tests {
    use watchword_core::history::record::Record;
    use watchword_core::id::{RequestId, UserId};
    use watchword_core::login::attempt::{Asker, Attempt, Reason};

    use super::*;

    fn login(number: u64, hour: u64, asker: Asker, verdict: Verdict) -> Record {
        let (time, request, user) =
            (Timestamp(hour * HOUR_MS), RequestId([0; 16]), Some(UserId([1; 16])));
        let (username, remote, browser) = Default::default();
        let attempt = Attempt {
            time,
            request,
            asker,
            username,
            user,
            remote,
            browser,
            verdict,
            has_reply: false,
            is_of_session: false,
            has_local_password: false,
            is_emergency: false,
            gateway: None,
            alone: None,
            delay_ms: 0,
            node: None,
        };
        Record::Attempt { number, attempt }
    }

    #[test]
    fn an_alert_that_no_stranger_can_cause_is_sent() {
        let is_withheld = |code: AlertCode| can_be_forged(&code.about("1", String::new()));
        assert!(is_withheld(AlertCode::UnknownLdapClient));
        assert!(!is_withheld(AlertCode::LdapPortUnavailable));
        assert!(!is_withheld(AlertCode::LogoutFailed));
    }

    #[test]
    fn refusals_are_unusual_by_what_this_hour_of_the_week_has_seen() {
        // Refusals in the same hour of successive weeks, the present one last.
        let is_unusual = |weeks: &[u64]| {
            let (state, mut hours) = (State::default(), HourlyCounts::default());
            for (week, count) in (0..).zip(weeks) {
                let refusal = login(
                    0,
                    week * WEEK_HOURS,
                    Asker::Client(watchword_core::client::PORTAL),
                    Verdict::Refused(Reason::PinWrong),
                );
                (0..*count).for_each(|_| hours.see(&state, &refusal));
            }
            let now = (weeks.len() as u64 - 1) * WEEK_HOURS * HOUR_MS;
            unusual_refusals(&hours, state.attempts(), Timestamp(now)).is_some()
        };
        assert!(is_unusual(&[10, 30, 61]));
        assert!(!is_unusual(&[10, 30, 60]), "Monday mornings are like that");
        assert!(!is_unusual(&[1, 1, 19]), "too few to matter");
        assert!(!is_unusual(&[1, 100]), "one week says nothing");
    }
}
