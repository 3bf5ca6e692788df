//! What people and programs do with the cluster during a run. They write it into the history.
//!
//! * `nas`, `app_users`, `administrator`: clients, users with phones, and administrators
//! * `application`: an application that binds over LDAP
//! * `shop`: a program that repeats its requests, also after a rekey, an erasure, a restore and days
//! * `role_changes`: a role that comes and goes
//! * `source_runs`: runs of a source that overlap

pub(crate) mod administrator;
pub(crate) mod app_users;
mod application;
pub(crate) mod nas;
pub(crate) mod role_changes;
pub(crate) mod shop;
pub(crate) mod source_runs;
