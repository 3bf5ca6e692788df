//! Passwords that other servers know.

mod active_directory;
mod expired_password;
mod ldap;
mod outage_plan;
mod passkey_alone;
mod radius_server;
mod reading;
mod service_account;
mod spray;
mod sync;
mod user_names;
pub(crate) mod winbind;
