//! RADIUS gateways: which nodes they use, failover drills, and Disconnect.

pub(crate) mod disconnect;
pub(crate) mod disconnect_rule;
pub(crate) mod drill;
pub(crate) mod redundancy;
