//! The state and the log as bytes.

pub mod codec;
pub mod snapshot;
