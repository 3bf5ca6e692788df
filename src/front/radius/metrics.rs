//! The metrics of RADIUS packets.

use metrics::{Unit, describe_counter, describe_gauge, describe_histogram};

/// Packets received by the RADIUS front.
pub(crate) const RADIUS_REQUESTS: &str = "watchword_radius_requests_total";
/// Replies sent, by `code`.
pub(crate) const RADIUS_REPLIES: &str = "watchword_radius_replies_total";
/// Packets dropped, by `cause`.
pub(crate) const RADIUS_DROPPED: &str = "watchword_radius_dropped_total";
/// Requests refused because no node could decide them, by `cause`.
pub(crate) const RADIUS_REFUSED: &str = "watchword_radius_refused_total";
/// Copies of requests, by `handled`: `resent` or `joined`.
pub(crate) const RADIUS_DUPLICATES: &str = "watchword_radius_duplicates_total";
/// Requests under way.
pub(crate) const RADIUS_IN_FLIGHT: &str = "watchword_radius_in_flight";
/// Seconds from request to reply.
pub const RADIUS_SECONDS: &str = "watchword_radius_reply_seconds";
/// Accounting-Requests that were answered, by `status` and `handled`: `passed_on` or `noted`.
pub(crate) const RADIUS_ACCOUNTING: &str = "watchword_radius_accounting_total";
/// EAP handshakes that this node holds, and that have not ended.
pub(crate) const EAP_HANDSHAKES: &str = "watchword_eap_handshakes";
/// EAP handshakes that have failed for another reason than a refused login, by `cause`.
pub(crate) const EAP_FAILURES: &str = "watchword_eap_failures_total";
/// EAP rounds forwarded to the node that holds their handshake.
pub(crate) const EAP_FORWARDED: &str = "watchword_eap_forwarded_total";

/// Describes the metrics to the recorder of the process.
pub fn describe() {
    describe_counter!(RADIUS_REQUESTS, "RADIUS packets received.");
    describe_counter!(RADIUS_REPLIES, "RADIUS replies sent, by code.");
    describe_counter!(RADIUS_DROPPED, "RADIUS packets dropped, by cause.");
    describe_counter!(
        RADIUS_REFUSED,
        "RADIUS requests rejected because no node could process them, by cause."
    );
    describe_counter!(RADIUS_DUPLICATES, "Duplicate RADIUS requests, by how they were handled.");
    describe_gauge!(RADIUS_IN_FLIGHT, "RADIUS requests in progress.");
    describe_histogram!(RADIUS_SECONDS, Unit::Seconds, "RADIUS response time.");
    describe_counter!(RADIUS_ACCOUNTING, "RADIUS accounting requests, by status and outcome.");
    describe_gauge!(EAP_HANDSHAKES, "EAP handshakes in progress on this node.");
    describe_counter!(
        EAP_FAILURES,
        "EAP handshakes that failed without a denied sign-in, by cause."
    );
    describe_counter!(EAP_FORWARDED, "EAP messages forwarded to the node handling the handshake.");
}
