//! Commands about the cluster and its nodes.

pub mod backup_schedule;
pub mod clock;
pub mod console_code;
pub mod drill;
pub mod gateways;
pub mod join_tokens;
mod kept_revocations;
pub mod members;
pub mod recovery_key;
pub mod restore_review;
pub mod site;
pub mod status;
pub mod upgrade;
