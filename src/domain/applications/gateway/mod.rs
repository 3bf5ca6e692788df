//! RADIUS gateways, for administrators: coverage, failover drills and Disconnect.
//!
//! [`watchword_auth::GatewayMonitor`] observes the gateways. The background work here is the [`disconnect::Disconnector`]
//! and the [`watch::GatewayWatch`].

pub mod alert;
mod block;
pub mod connection;
pub mod disconnect;
pub mod drill;
pub mod fault_alert;
pub mod redundancy;
pub mod secret;
pub mod watch;
