//! Metrics for Prometheus and health for load balancers, on a port of their own. The ports for
//! HTTPS have health, too.
//!
//! `live` says that the process answers. `ready` says that the node can decide logins, with the
//! cluster or alone, so that clients can use it. If it cannot, the body gives the reason.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use metrics::gauge;
use metrics_exporter_prometheus::PrometheusHandle;
use tokio::runtime::Handle;
use watchword_admin::cluster::lease::gauges::deputy_gauges;
use watchword_admin::cluster::lease::gauges::seconds_of_closed_steps;
use watchword_admin::cluster::member;
use watchword_admin::cluster::status::disk_size_bytes;

use super::browser::for_browsers;
use super::metric_help::with_help;
use super::process_metrics;
use super::route::BodyLimits;
use metrics_exporter_prometheus::formatting::sanitize_label_value;
use watchword_admin::{Admin, AlertGauge, DirectoryStatus, WitnessAdmin};
use watchword_api::{SiteView, StatusView, TransferredData};

/// Largest request body, in bytes. No handler reads one.
const BODY_BYTES_MAX: usize = 4_096;
/// How long a body may take to arrive.
const BODY_TIMEOUT: Duration = Duration::from_secs(5);
/// The text format of Prometheus.
const METRICS_TYPE: &str = "text/plain; version=0.0.4";

/// The node whose health and metrics are served.
#[derive(Clone)]
pub enum Monitored {
    /// A full node.
    Full(Box<Admin>),
    /// A witness. It is ready while it is in contact with the leader.
    Witness(WitnessAdmin),
}

impl Monitored {
    fn status(&self) -> StatusView {
        match self {
            Self::Full(admin) => admin.status(),
            Self::Witness(witness) => witness.status(),
        }
    }

    fn disk_size_bytes(&self) -> Option<u64> {
        match self {
            Self::Full(admin) => disk_size_bytes(admin),
            Self::Witness(witness) => witness.disk_size_bytes(),
        }
    }
}

#[derive(Clone)]
struct HealthState {
    node: Monitored,
    recorder: PrometheusHandle,
}

/// The routes `/metrics`, `/health/live`, `/health/ready` and `/health/radius`.
pub fn router(node: Monitored, recorder: PrometheusHandle) -> Router {
    // These routes accept any query, because monitoring systems add their own. No route changes
    // anything.
    let routes = Router::new()
        .route("/metrics", get(render))
        // HAProxy's `option httpchk` sends OPTIONS.
        .route("/health/live", get(live).options(live))
        .route("/health/ready", get(ready).options(ready))
        .route("/health/radius", get(radius_ready).options(radius_ready))
        .with_state(HealthState { node, recorder });
    limited(routes)
}

/// The same routes for a process that cannot start its node yet, for this `reason`.
pub fn waiting_router(reason: &'static str) -> Router {
    let ready = move || std::future::ready(not_ready(reason));
    let metrics = || {
        let text = with_help(&plain_gauge("watchword_ready", 0));
        std::future::ready(([(header::CONTENT_TYPE, METRICS_TYPE)], text))
    };
    limited(
        Router::new()
            .route("/metrics", get(metrics))
            .route("/health/live", get(live).options(live))
            .route("/health/ready", get(ready).options(ready))
            .route("/health/radius", get(ready).options(ready)),
    )
}

fn limited(routes: Router) -> Router {
    for_browsers(
        BodyLimits { bytes_max: BODY_BYTES_MAX, timeout: Some(BODY_TIMEOUT) }.of(routes),
        &[],
    )
}

/// `/health/live` and `/health/ready` beside the routes of `router`. Anybody can ask there, so the
/// answer gives no reason.
pub fn with_health(
    router: Router,
    is_ready: impl Fn() -> bool + Clone + Send + Sync + 'static,
) -> Router {
    let ready = move || {
        let (status, text) = match is_ready() {
            true => (StatusCode::OK, "ready\n"),
            false => (StatusCode::SERVICE_UNAVAILABLE, "not ready\n"),
        };
        std::future::ready((status, [(header::CACHE_CONTROL, "no-store")], text))
    };
    router
        .route("/health/live", get(live).options(live))
        .route("/health/ready", get(ready.clone()).options(ready))
}

async fn render(State(state): State<HealthState>) -> impl IntoResponse {
    let status = state.node.status();
    record_status(&status);
    if let Monitored::Full(admin) = &state.node {
        gauge!("watchword_odd_steps_closed_seconds").set(seconds_of_closed_steps(admin) as f64);
    }
    gauge!("watchword_tasks").set(Handle::current().metrics().num_alive_tasks() as f64);
    let mut text = state.recorder.render();
    text.extend([
        build_info(&status),
        cluster_info(&status),
        disk(&state.node, &status),
        process_metrics::render(),
    ]);
    if let Monitored::Full(admin) = &state.node {
        text.extend([
            round_trips(admin),
            sites(&status),
            sources(admin),
            deputies(admin),
            alerts(admin),
        ]);
        // These end with the schedule, so they do not go through the recorder either.
        let gauge = |(name, value)| plain_gauge(name, value);
        text.extend(admin.backup_gauges().into_iter().map(gauge));
    }
    ([(header::CONTENT_TYPE, METRICS_TYPE)], with_help(&text))
}

fn plain_gauge(name: &str, value: u64) -> String {
    format!("# TYPE {name} gauge\n{name} {value}\n")
}

fn build_info(status: &StatusView) -> String {
    const NAME: &str = "watchword_build_info";
    let version = sanitize_label_value(&status.version);
    format!("# TYPE {NAME} gauge\n{NAME}{{version=\"{version}\"}} 1\n")
}

fn cluster_info(status: &StatusView) -> String {
    let gauge = |id| (format!("cluster_id=\"{id}\""), [("watchword_cluster_info", 1)]);
    labelled(status.cluster_id.iter().map(gauge))
}

/// A value that cannot be read is left out. The recorder would keep showing the last one.
fn disk(node: &Monitored, status: &StatusView) -> String {
    let free = status.disk_free_bytes.map(|bytes| plain_gauge("watchword_disk_free_bytes", bytes));
    let size = node.disk_size_bytes().map(|bytes| plain_gauge("watchword_disk_size_bytes", bytes));
    free.into_iter().chain(size).collect()
}

/// The round trips do not go through the recorder, because it would go on showing the last value
/// for a node that is down or was removed.
fn round_trips(admin: &Admin) -> String {
    const NAME: &str = "watchword_peer_round_trip_seconds";
    let mut lines = vec![format!("# TYPE {NAME} gauge\n")];
    for (peer, time) in member::round_trips(admin) {
        lines.push(format!("{NAME}{{peer=\"{peer}\"}} {}\n", time.as_secs_f64()));
    }
    lines.concat()
}

/// Neither do the gauges that name a site or the node, because names change.
fn sites(status: &StatusView) -> String {
    let Some(survival) = &status.survival else { return String::new() };
    let label = |text: Option<&str>| sanitize_label_value(text.unwrap_or_default());
    let (node, name, site) =
        (status.node, label(status.name.as_deref()), label(status.site.as_deref()));
    let mut lines = vec![
        "# TYPE watchword_node_info gauge\n".to_owned(),
        format!("watchword_node_info{{node=\"{node}\",name=\"{name}\",site=\"{site}\"}} 1\n"),
        "# TYPE watchword_survives_any_site gauge\n".to_owned(),
        format!("watchword_survives_any_site {}\n", u8::from(survival.survives_any_site)),
    ];
    let mut for_each_site = |gauge: &str, value: fn(&SiteView) -> usize| {
        lines.push(format!("# TYPE {gauge} gauge\n"));
        for site in survival.sites.iter().filter(|site| site.name.is_some()) {
            let name = label(site.name.as_deref());
            lines.push(format!("{gauge}{{site=\"{name}\"}} {}\n", value(site)));
        }
    };
    for_each_site("watchword_site_loss_survived", |site| site.others_go_on.into());
    for_each_site("watchword_site_up", |site| site.is_up.into());
    for_each_site("watchword_site_votes", |site| site.votes);
    lines.concat()
}

/// The gauges of sources do not go through the recorder either, because a source can be removed.
fn sources(admin: &Admin) -> String {
    let label = |source: &str| format!("source=\"{}\"", sanitize_label_value(source));
    labelled(admin.source_gauges().into_iter().map(|(source, gauges)| (label(&source), gauges)))
}

/// Nor those of deputies, because a lease ends.
fn deputies(admin: &Admin) -> String {
    labelled(deputy_gauges(admin).into_iter().map(|(site, deputy, gauges)| {
        (format!("site=\"{}\",deputy=\"{deputy}\"", sanitize_label_value(&site)), gauges)
    }))
}

/// Nor the alerts, because only the leader has all of them.
fn alerts(admin: &Admin) -> String {
    labelled(admin.alert_gauges().into_iter().map(|AlertGauge { code, severity, count }| {
        let labels = format!("code=\"{code}\",severity=\"{severity}\",title=\"{}\"", code.title());
        (labels, [("watchword_alerts", count)])
    }))
}

/// Writes the gauges of several things, each with its labels. The lines of one gauge stand together.
fn labelled<G: IntoIterator<Item = (&'static str, V)>, V: Display>(
    things: impl Iterator<Item = (String, G)>,
) -> String {
    let mut by_name = BTreeMap::new();
    for (labels, gauges) in things {
        for (name, value) in gauges {
            let lines = by_name.entry(name).or_insert_with(|| format!("# TYPE {name} gauge\n"));
            lines.push_str(&format!("{name}{{{labels}}} {value}\n"));
        }
    }
    by_name.into_values().collect()
}

async fn live() -> &'static str {
    "live\n"
}

async fn ready(State(state): State<HealthState>) -> (StatusCode, String) {
    let status = state.node.status();
    match status.not_ready {
        None => (StatusCode::OK, "ready\n".to_owned()),
        Some(reason) => not_ready(&reason),
    }
}

/// The same for a load balancer of RADIUS, which must also notice a failover drill and a lost
/// directory.
async fn radius_ready(State(state): State<HealthState>) -> (StatusCode, String) {
    if matches!(&state.node, Monitored::Full(admin) if admin.fails_radius_check()) {
        return not_ready("a failover drill is running");
    }
    if let Monitored::Full(admin) = &state.node
        && let Some(reason) = DirectoryStatus::of(admin).lost_directory()
    {
        return not_ready(&reason);
    }
    ready(State(state)).await
}

fn not_ready(reason: &str) -> (StatusCode, String) {
    (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {reason}\n"))
}

/// Updates the metrics that are read from the node's status at each scrape.
fn record_status(status: &StatusView) {
    let number = |value: u64| value as f64;
    gauge!("watchword_ready").set(f64::from(u8::from(status.ready)));
    gauge!("watchword_state_age_seconds").set(number(status.state_age_seconds.unwrap_or(0)));
    gauge!("watchword_is_leader").set(f64::from(u8::from(status.leader == Some(status.node))));
    gauge!("watchword_failure_tolerance").set(number(status.failure_tolerance as u64));
    gauge!("watchword_members_down").set(number(status.down.len() as u64));
    if let Some(error) = status.clock_error_ms {
        gauge!("watchword_clock_error_seconds").set(error as f64 / 1000.0);
    }
    gauge!("watchword_disk_latency_seconds")
        .set(number(status.disk_latency_ms.unwrap_or(0)) / 1000.0);
    for certificate in &status.certificates {
        let name = certificate.name.clone();
        gauge!("watchword_certificate_expires_soon", "certificate" => name.clone())
            .set(f64::from(u8::from(certificate.warning.is_some())));
        gauge!("watchword_certificate_expiry_timestamp_seconds", "certificate" => name)
            .set(number(certificate.expires_ms / 1000));
    }
    for kind in [TransferredData::Snapshot, TransferredData::Log, TransferredData::Archive] {
        let incoming =
            status.transfers.iter().find(|one| (one.kind, one.to) == (kind, status.node));
        gauge!("watchword_transfer_remaining_ratio", "kind" => kind.as_str())
            .set(incoming.map_or(0.0, |one| 1.0 - number(one.done) / number(one.total.max(1))));
    }
    gauge!("watchword_raft_term").set(number(status.term));
    gauge!("watchword_raft_last_log_index").set(number(status.last_log));
    gauge!("watchword_raft_applied_index").set(number(status.applied));
    gauge!("watchword_raft_snapshot_index").set(number(status.snapshot));
    gauge!("watchword_is_witness").set(f64::from(u8::from(status.is_witness)));
    // A witness has no state, and a zero would be wrong.
    if status.is_witness {
        return;
    }
    gauge!("watchword_states_differ").set(f64::from(u8::from(status.states_differ_at.is_some())));
    gauge!("watchword_states_equal_index").set(number(status.states_equal_at.unwrap_or(0)));
    gauge!("watchword_users").set(number(status.users as u64));
    gauge!("watchword_devices").set(number(status.devices as u64));
    gauge!("watchword_clients").set(number(status.clients as u64));
}
