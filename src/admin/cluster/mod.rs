//! Operations on the cluster and its nodes.

mod api_port;
pub(crate) mod clock;
pub(crate) mod declaration;
mod headroom;
pub(crate) mod keyring;
pub(crate) mod ldap_ports;
pub(crate) mod lease;
mod left_behind;
pub(crate) mod member;
pub(crate) mod outdated;
pub(crate) mod per_node;
mod radius_ports;
pub(crate) mod reachability;
pub(crate) mod rekey;
pub(crate) mod site;
pub(crate) mod status;
pub(crate) mod upgrade;
mod upgrade_effect;
pub(crate) mod upgrade_schedule;
pub(crate) mod witness;
