//! The refusal of a `slow` operation whose answer has begun.
//!
//! A status cannot be taken back. So the node sends the problem in place of the result, and then breaks
//! the answer off: a program that knows nothing of this still sees a failure.

use bytes::Bytes;
use http::{Response, StatusCode};
use serde::Deserialize;

#[derive(Deserialize)]
struct LateProblem {
    status: u16,
}

/// The refusal in what was `received` of an answer that broke off, if there is one.
pub fn late_refusal(received: &[u8]) -> Option<Response<Bytes>> {
    let LateProblem { status } = serde_json::from_slice(received).ok()?;
    let status = StatusCode::from_u16(status).ok().filter(|status| !status.is_success())?;
    let mut refusal = Response::new(Bytes::copy_from_slice(received));
    *refusal.status_mut() = status;
    Some(refusal)
}
