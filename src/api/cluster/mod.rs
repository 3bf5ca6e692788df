//! Operations about the nodes.

pub(crate) mod backup_schedule;
pub(crate) mod directory_health;
pub(crate) mod headroom;
pub(crate) mod join_command;
pub(crate) mod kept_revocation;
pub(crate) mod lease;
pub(crate) mod lease_wording;
pub(crate) mod maintenance;
pub(crate) mod member;
pub(crate) mod mirror;
pub(crate) mod recovery_key;
pub(crate) mod recovery_point;
pub(crate) mod restore_review;
pub(crate) mod site;
pub(crate) mod status;
pub(crate) mod upgrade_effect;
