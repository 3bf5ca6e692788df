//! The metrics of back-channel logouts.

use metrics::{counter, describe_counter, describe_gauge, gauge};

use super::request::{FailureKind, Try};

/// Requests, by `client` and `result`.
const REQUESTS: &str = "watchword_logout_requests_total";
/// Logouts that were not delivered in time, by `client`.
const EXPIRED: &str = "watchword_logouts_expired_total";
/// Logouts in the queue.
const PENDING: &str = "watchword_logouts_pending";

/// Describes the metrics of back-channel logouts to the recorder of the process.
pub fn describe() {
    describe_counter!(REQUESTS, "Back-channel logout requests, by application and result.");
    describe_counter!(EXPIRED, "Back-channel logouts not delivered in time, by application.");
    describe_gauge!(PENDING, "Back-channel logouts waiting for delivery.");
}

pub(super) fn count_try(client: &str, one: &Try) {
    let result = match one.failure_kind() {
        None => "accepted",
        Some(FailureKind::Rejected) => "rejected",
        Some(FailureKind::Unavailable | FailureKind::Other) => "failed",
    };
    counter!(REQUESTS, "client" => client.to_owned(), "result" => result).increment(1);
}

pub(super) fn count_expired(client: &str, count: u64) {
    counter!(EXPIRED, "client" => client.to_owned()).increment(count);
}

pub(super) fn set_pending(count: usize) {
    gauge!(PENDING).set(count as f64);
}
