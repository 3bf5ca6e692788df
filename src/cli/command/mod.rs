//! Commands that ask a running node: a folder for each topic, and in it a file for each group.

pub mod administration;
pub mod applications;
pub mod cluster;
pub mod monitoring;
pub mod notifications;
pub mod provisioning;
pub mod users;
