//! `status`: shows the state of the node and the cluster.

use std::iter;
use std::time::Duration;

use clap::Args;
use watchword_api::{
    AlertCode, CertificateView, DirectoryHealthView, DirectoryState, LdapListenerView, LeasesView,
    ShowRecoveryPoint, ShowStatus, SiteAdviceKind, SiteView, StatusView, SurvivalView, listed,
};
use watchword_base::clock::{in_words, rfc3339};
use watchword_core::time::Timestamp;

use super::backup_schedule::recovery_point;
use crate::client::connection::Connection;
use crate::terminal::output::{FormatArgs, counted, print_note, properties};
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword status --format json\n  watchword status --ready")]
pub struct StatusArgs {
    /// Exit with status 1 and print the reason if the node is not ready
    #[arg(long)]
    ready: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(args: &StatusArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let status = node.call(ShowStatus {})?;
    args.format.print(&status, |status| {
        let leader = status.leader.map_or("none".to_owned(), |leader| leader.to_string());
        let list = |ids: &[u64]| ids.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
        let rows = [
            ("node", identity(status)),
            ("cluster ID", status.cluster_id.clone().unwrap_or_else(|| "unknown".to_owned())),
            ("ready", readiness(status)),
            ("fault", status.fault.clone().unwrap_or_else(|| "none".to_owned())),
            (
                "clock",
                status.clock_error_ms.map_or_else(
                    || "not checked yet".to_owned(),
                    |error| format!("{error:+} ms from the median"),
                ),
            ),
            (
                "states",
                match (status.states_differ_at, status.states_equal_at) {
                    (Some(index), _) => {
                        format!("INCONSISTENT between nodes since log entry {index}")
                    }
                    (None, Some(index)) => format!("consistent on all nodes at log entry {index}"),
                    (None, None) => "not checked yet".to_owned(),
                },
            ),
            ("leader", format!("{leader}, term {}", status.term)),
            ("voters", list(&status.voters)),
            ("down", if status.down.is_empty() { "none".to_owned() } else { list(&status.down) }),
            ("fault tolerance", status.failure_tolerance.to_string()),
            ("sites", status.survival.as_ref().map_or("not available yet".to_owned(), sites)),
            ("restore review", status.restore_review.clone().unwrap_or_default()),
            ("gateways", gateways(status)),
            (
                "directories",
                status.directories.iter().map(directory).collect::<Vec<_>>().join("\n"),
            ),
            ("offline mode", alone(&status.alone)),
            (
                "log",
                format!(
                    "last {}, applied {}, snapshot {}",
                    status.last_log, status.applied, status.snapshot
                ),
            ),
            ("transfers", transfers(status)),
            (
                "time",
                match &status.time_problem {
                    Some(problem) => format!("{}: {problem}", status.time),
                    None => status.time.clone(),
                },
            ),
            (
                "content",
                [
                    counted(status.users, "user"),
                    counted(status.devices, "method"),
                    counted(status.clients, "application"),
                    counted(status.attempts, "sign-in"),
                ]
                .join(", "),
            ),
            // A health check must not wait for other nodes.
            (
                "backups",
                if args.ready || status.is_witness { String::new() } else { backups(&node) },
            ),
            ("data encryption key", data_key(status)),
            ("feature level", feature_level(status)),
            ("settings revision", status.settings_revision.to_string()),
            (
                "certificates",
                status.certificates.iter().map(certificate).collect::<Vec<_>>().join("\n"),
            ),
            ("LDAP", ldap(status)),
            ("version", status.version.clone()),
        ];
        // Most clusters have no such row.
        let rows = rows.into_iter().filter(|(name, text)| {
            !["restore review", "offline mode", "gateways", "directories", "backups"].contains(name)
                || !text.is_empty()
        });
        match status.is_witness {
            true => properties(of_witness(status, rows)),
            false => properties(rows),
        }
    })?;
    let has_lost_quorum = status.not_ready_code == Some(AlertCode::NodeDisconnected)
        && status.voters.iter().filter(|it| status.down.contains(it)).count() * 2
            >= status.voters.len();
    if has_lost_quorum && !status.is_witness && !args.ready {
        print_note(
            "this node reaches no quorum; if the other nodes are lost for good, run `watchword backup`, \
             stop this node, and run `watchword recover`",
        );
    }
    match &status.not_ready {
        Some(reason) if args.ready => Err(Failure::new(format!("the node is not ready: {reason}"))),
        _ => Ok(()),
    }
}

/// Keeps the rows that a witness can fill.
fn of_witness<'a>(
    status: &StatusView,
    rows: impl IntoIterator<Item = (&'a str, String)>,
) -> impl Iterator<Item = (&'a str, String)> {
    const KNOWN: [&str; 10] = [
        "node",
        "cluster ID",
        "ready",
        "fault",
        "leader",
        "voters",
        "down",
        "fault tolerance",
        "transfers",
        "version",
    ];
    let own = [
        ("log", format!("last {}, snapshot {}", status.last_log, status.snapshot)),
        ("content", "encrypted: this node is a witness and has no data encryption key".to_owned()),
    ];
    rows.into_iter().filter(|(name, _)| KNOWN.contains(name)).chain(own)
}

fn backups(node: &Connection) -> String {
    match node.call(ShowRecoveryPoint {}) {
        Ok(point) => recovery_point(&point).join("\n"),
        Err(Failure(reason)) => format!("unknown: {reason}"),
    }
}

fn identity(status: &StatusView) -> String {
    let name = status.name.as_ref().map(|name| format!(", {name}")).unwrap_or_default();
    let site = status.site.as_ref().map(|site| format!(", at {site}")).unwrap_or_default();
    format!("{} ({}){name}{site}", status.node, status.role)
}

/// Which losses are survived, what to do about it, and a line for each site that votes.
fn sites(survival: &SurvivalView) -> String {
    let mut lines = vec![survival.summary("sign-ins")];
    if let Some(advice) = &survival.advice {
        lines.push(format!("recommendation: {}", advice.text));
        let command = match advice.kind {
            SiteAdviceKind::NameSites => Some("watchword members edit NODE --site SITE"),
            SiteAdviceKind::ReleaseVotes => Some("watchword members edit NODE --vote automatic"),
            SiteAdviceKind::AddSite => {
                Some("watchword token create, then on the new host: watchword join --site SITE …")
            }
            SiteAdviceKind::AddWitness => Some(
                "watchword token create --witness, then on the new host: watchword join \
                 --witness --site SITE …",
            ),
            SiteAdviceKind::BringBack
            | SiteAdviceKind::Wait
            | SiteAdviceKind::AcceptConnections => None,
        };
        lines.extend(command.map(|command| format!("run: {command}")));
    }
    if survival.has_sites() {
        lines.extend(survival.sites.iter().filter(|it| it.votes > 0).map(site));
        for (is_up, heading) in [(true, "non-voting"), (false, "DOWN, non-voting")] {
            let others = survival.sites.iter().filter(|it| it.votes == 0 && it.is_up == is_up);
            let others = listed(others.map(SiteView::label), "and");
            lines.extend((!others.is_empty()).then(|| format!("{heading}: {others}")));
        }
    }
    lines.join("\n")
}

fn site(site: &SiteView) -> String {
    let nodes =
        if site.has_full_node { counted(site.nodes.len(), "node") } else { "witness".to_owned() };
    let facts = [
        Some(nodes),
        Some(counted(site.votes, "vote")),
        site.is_preferred.then(|| "preferred".to_owned()),
        (!site.is_up).then(|| "DOWN".to_owned()),
    ];
    format!("{}: {}", site.label(), facts.into_iter().flatten().collect::<Vec<_>>().join(", "))
}

/// The gateways that do not share the cluster's fault tolerance, and the drill that runs.
fn gateways(status: &StatusView) -> String {
    let risks = status.gateway_risks.iter().map(|risk| format!("WARNING: {}", risk.warning()));
    let drill = status.drill.iter().map(|it| {
        format!("drill {}: {} ignores RADIUS sign-ins until {}", it.id, it.silenced, it.until)
    });
    risks.chain(drill).collect::<Vec<_>>().join("\n")
}

fn alone(view: &LeasesView) -> String {
    let lines =
        view.leases.iter().flat_map(|lease| iter::once(lease.summary()).chain(lease.notes()));
    lines.chain(view.lost_note().map(|it| it.to_string())).collect::<Vec<_>>().join("\n")
}

fn readiness(status: &StatusView) -> String {
    let age = status.state_age_seconds.map(|seconds| in_words(Duration::from_secs(seconds)));
    match (&status.not_ready, age) {
        (None, None) => "yes".to_owned(),
        (None, Some(age)) => {
            format!("yes, in OFFLINE MODE (sign-ins only); local data is {age} old")
        }
        (Some(reason), None) => format!("no: {reason}"),
        (Some(reason), Some(age)) => format!("no: {reason}; local data is {age} old"),
    }
}

fn transfers(status: &StatusView) -> String {
    let lines: Vec<_> = status.transfers.iter().map(|transfer| &*transfer.summary).collect();
    if lines.is_empty() { "none".to_owned() } else { lines.join("\n") }
}

fn ldap(status: &StatusView) -> String {
    let line = |listener: &LdapListenerView| match listener.has_tls {
        true => listener.url.clone(),
        false => format!("{} (no certificate, STARTTLS unavailable)", listener.url),
    };
    let lines: Vec<_> = status.ldap.iter().map(line).collect();
    if lines.is_empty() { "off".to_owned() } else { lines.join("\n") }
}

fn certificate(shown: &CertificateView) -> String {
    let CertificateView { name, expires, warning, .. } = shown;
    match warning {
        Some(warning) => format!("{name}: WARNING: the certificate {warning}"),
        None => format!("{name}: expires {expires}"),
    }
}

fn feature_level(status: &StatusView) -> String {
    let StatusView { feature_level, newest_feature_level, .. } = status;
    match feature_level < newest_feature_level {
        true => {
            format!("{feature_level}; when all nodes are upgraded, run: watchword upgrade --finish")
        }
        false => feature_level.to_string(),
    }
}

fn data_key(status: &StatusView) -> String {
    let key = status.data_key.as_deref().unwrap_or("none yet");
    match (status.rekey_unfinished, status.data_keys_held) {
        (true, _) => format!("{key}; key rotation is INCOMPLETE, run: watchword rekey --rotate"),
        (false, 0..=1) => key.to_owned(),
        // The node holds several keys for a moment after a replacement, or permanently if a
        // replacement has failed.
        (false, held) => format!("{key}; this node's keyring contains {held} keys"),
    }
}

fn directory(health: &DirectoryHealthView) -> String {
    let name = &health.directory;
    let state = match health.state {
        DirectoryState::Unknown => return format!("{name}: not asked lately"),
        DirectoryState::Reachable => return format!("{name}: reachable"),
        DirectoryState::Busy => "busy",
        DirectoryState::Rejected => "rejecting requests",
        DirectoryState::Unreachable => "unreachable",
        DirectoryState::CertificateError => "certificate error",
        DirectoryState::Misconfigured => "misconfigured",
    };
    let since = rfc3339(Timestamp(health.since_ms));
    let helper = health.via_node.map(|node| format!(", asked through node {node}"));
    let reason = health.reason.as_ref().map(|reason| format!(" ({reason})"));
    format!(
        "{name}: {state} since {since}{}{}",
        helper.unwrap_or_default(),
        reason.unwrap_or_default()
    )
}
