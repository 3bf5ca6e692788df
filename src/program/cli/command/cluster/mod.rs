//! Commands about the cluster and its nodes.

pub(crate) mod backup;
pub(crate) mod backup_schedule;
pub(crate) mod clock;
pub(crate) mod console_code;
pub(crate) mod drill;
pub(crate) mod gateways;
pub(crate) mod join_tokens;
pub(crate) mod members;
pub(crate) mod rekey;
pub(crate) mod saved_logs;
pub(crate) mod site;
pub(crate) mod status;
pub(crate) mod upgrade;
