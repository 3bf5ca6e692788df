//! Records the metrics of the process.
//!
//! Each crate names the events that it counts. [`watchword_front_web`] names the values that are
//! read from the node at each scrape.

use metrics_exporter_prometheus::{BuildError, Matcher, PrometheusBuilder, PrometheusHandle};
use watchword_front_ldap::metrics::LDAP_BIND_SECONDS;
use watchword_front_radius::metrics::RADIUS_SECONDS;

/// Bounds of the latency histogram, in seconds.
const SECONDS: [f64; 12] =
    [0.000_25, 0.000_5, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 1.0, 5.0];

/// Installs the recorder. Once per process.
///
/// # Errors
/// When there is already a recorder.
pub fn install() -> Result<PrometheusHandle, BuildError> {
    let recorder = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Full(RADIUS_SECONDS.to_owned()), &SECONDS)?
        .set_buckets_for_metric(Matcher::Full(LDAP_BIND_SECONDS.to_owned()), &SECONDS)?
        .install_recorder()?;
    watchword_admin::metrics::describe();
    watchword_admin::describe_logout_metrics();
    watchword_admin::describe_disconnect_metrics();
    watchword_auth::metrics::describe();
    watchword_front_ldap::metrics::describe();
    watchword_front_privacyidea::describe_metrics();
    watchword_front_radius::metrics::describe();
    watchword_front_scim::describe_metrics();
    watchword_front_soap::describe_metrics();
    Ok(recorder)
}
