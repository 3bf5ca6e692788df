//! What a node notices about sign-ins, for metrics, alerts and troubleshooting. It decides nothing.

pub(crate) mod activity;
pub(crate) mod handshake;
pub(crate) mod incomplete;
pub mod metrics;
pub(crate) mod recent_errors;
pub(crate) mod request_log;
pub(crate) mod secret_use;
pub(crate) mod speed;
