//! RADIUS gateways, for administrators: coverage, failover drills and Disconnect.
//!
//! [`watchword_auth::GatewayMonitor`] observes the gateways. The only background work here is the [`Disconnector`].

mod alert;
mod connection;
mod disconnect;
mod drill;
mod redundancy;

pub(crate) use self::alert::alerts;
pub(crate) use self::connection::connections_of;
pub use self::disconnect::{Disconnector, Exchange, Replies, describe_metrics};
pub(crate) use self::drill::{running_drill, summary as drill_summary};
pub(crate) use self::redundancy::{LatestRequest, latest_requests, risks, stranded_without};
