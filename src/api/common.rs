//! Queries and answers that several operations share.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Longest wait for a user or a record, in seconds. Proxies give up on a silent request after as
/// little as 20 s. A caller who asks for more gets an answer after this time, and asks again.
pub const WAIT_SECONDS_MAX: u64 = 15;

/// How long to wait.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Wait {
    /// Seconds to wait, of which 15 count. The answer comes as soon as something is decided.
    pub wait: u64,
}

/// Whether a change is only checked.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DryRun {
    /// Only find out what the result would be.
    pub dry_run: bool,
}

impl DryRun {
    /// Whether `query`, the part of an address behind the question mark, asks for one.
    pub fn is_in(query: &str) -> bool {
        query.split('&').any(|parameter| parameter == "dry_run=true")
    }
}

/// The path says everything, so send `{}`.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NoFields {}

/// A record and its version, which travels in the header `ETag`. A change can name the version that
/// its sender has read: see [`Client::if_match`](crate::Client::if_match).
#[derive(Clone, Debug)]
pub struct Versioned<T> {
    /// The same at every node.
    pub version: String,
    /// The record.
    pub record: T,
}

/// For numbers that the API document does not require.
pub(crate) fn is_zero<T: Default + PartialEq>(number: &T) -> bool {
    *number == T::default()
}

/// For fields that are always sent, but that the released API document does not require. A new
/// requirement would change the types of generated clients.
pub(crate) fn is_new<T>(_: &T) -> bool {
    true
}
