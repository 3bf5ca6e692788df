//! The headers by which a caller and a node agree on how fresh an answer is.
//!
//! Without them, each answer rests on a state that has everything that was committed before the
//! request.

use std::time::Duration;

use http::{HeaderMap, HeaderName, HeaderValue};

/// The request header that names the page for which a call is made: 32 random hexadecimal digits.
/// A node asks for a fresh state once for all calls of a page.
pub const PAGE: HeaderName = HeaderName::from_static("watchword-page");
/// The request header of a call that a page makes by itself, as a live view does. Such a call does not
/// keep a session from timing out. Its value does not matter.
pub const BACKGROUND: HeaderName = HeaderName::from_static("watchword-background");
/// The request header of a call whose answer goes into a file. If it has logs or personal data, the audit
/// log records the export. Its value does not matter.
pub const EXPORT: HeaderName = HeaderName::from_static("watchword-export");
/// The request header by which a caller accepts the last state of a node that is cut off. Its only
/// value is [`LAST_STATE_ALLOWED`].
pub const LAST_STATE: HeaderName = HeaderName::from_static("watchword-last-state");
/// The value of [`LAST_STATE`].
pub const LAST_STATE_ALLOWED: HeaderValue = HeaderValue::from_static("allow");
/// The header of an answer that rests on such a state. It has the age of the state, in seconds.
pub const STATE_AGE: HeaderName = HeaderName::from_static("watchword-state-age");

/// Reads [`STATE_AGE`]. `None`: the answer is fresh.
pub fn state_age(headers: &HeaderMap) -> Option<Duration> {
    Some(Duration::from_secs(headers.get(STATE_AGE)?.to_str().ok()?.parse().ok()?))
}
