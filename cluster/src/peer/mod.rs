//! Connections and calls between nodes.

pub(crate) mod cert_verifier;
pub(crate) mod client;
mod commit_notice;
pub(crate) mod dispatch;
pub(crate) mod heartbeat;
pub(crate) mod idle_timeout;
pub(crate) mod key_distribution;
pub(crate) mod listener;
pub(crate) mod member_tls;
pub(crate) mod message;
pub(crate) mod remote_management;
pub(crate) mod repeatable_call;
pub(crate) mod reverse;
pub(crate) mod round_trip;
pub(crate) mod service;
pub mod socket;
pub(crate) mod transport;
pub(crate) mod wire;
