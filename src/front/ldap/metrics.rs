//! The metrics of the LDAP front.

use metrics::{Unit, describe_counter, describe_gauge, describe_histogram};

/// Open connections of applications.
pub(crate) const LDAP_CONNECTIONS: &str = "watchword_ldap_connections";
/// Requests, by `operation`.
pub(crate) const LDAP_REQUESTS: &str = "watchword_ldap_requests_total";
/// Binds, by `result`: `accepted`, `refused`, `lookup`, `anonymous` or `undecided`.
pub(crate) const LDAP_BINDS: &str = "watchword_ldap_binds_total";
/// Seconds from a bind with a password to its answer.
pub const LDAP_BIND_SECONDS: &str = "watchword_ldap_bind_seconds";
/// Requests that the front has refused itself, by `cause`.
pub(crate) const LDAP_REFUSED: &str = "watchword_ldap_refused_total";
/// Connections that the front has closed, by `cause`.
pub(crate) const LDAP_CLOSED: &str = "watchword_ldap_closed_total";

/// Describes the metrics to the recorder of the process.
pub fn describe() {
    describe_gauge!(LDAP_CONNECTIONS, "Open connections from LDAP applications.");
    describe_counter!(LDAP_REQUESTS, "LDAP requests, by operation.");
    describe_counter!(LDAP_BINDS, "LDAP binds, by result.");
    describe_histogram!(LDAP_BIND_SECONDS, Unit::Seconds, "LDAP bind response time.");
    describe_counter!(LDAP_REFUSED, "LDAP requests rejected by Watchword, by cause.");
    describe_counter!(LDAP_CLOSED, "LDAP connections closed by Watchword, by cause.");
}
