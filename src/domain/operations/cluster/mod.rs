//! Operations on the cluster and its nodes.

pub mod api_port;
mod clock;
pub mod declaration;
pub mod headroom;
pub mod keyring;
pub mod lease;
pub mod member;
pub mod outdated;
mod per_node;
pub mod radius_ports;
mod reachability;
pub mod readiness;
mod rekey;
pub mod site;
pub mod status;
pub mod upgrade;
mod upgrade_effect;
pub mod upgrade_schedule;
pub mod witness;
