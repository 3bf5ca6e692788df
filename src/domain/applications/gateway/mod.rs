//! RADIUS gateways, for administrators: coverage, failover drills and Disconnect.
//!
//! [`watchword_auth::GatewayMonitor`] observes the gateways. The only background work here is the [`disconnect::Disconnector`].

pub mod alert;
mod block;
pub mod connection;
pub mod disconnect;
pub mod drill;
pub mod redundancy;
pub mod secret;
