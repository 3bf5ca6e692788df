//! Commands that ask a running node: one file for each group.

pub(crate) mod alerts;
pub(crate) mod api_keys;
pub(crate) mod attempts;
pub(crate) mod audit;
pub(crate) mod certificate;
pub(crate) mod clients;
pub(crate) mod cluster;
pub(crate) mod dictionaries;
pub(crate) mod directories;
pub(crate) mod groups;
pub(crate) mod impact;
pub(crate) mod mails;
pub(crate) mod man_pages;
pub(crate) mod phone_app;
pub(crate) mod policies;
pub(crate) mod providers;
pub(crate) mod recordings;
pub(crate) mod roles;
pub(crate) mod scim;
pub(crate) mod settings;
pub(crate) mod setup;
pub(crate) mod signing_keys;
pub(crate) mod sync;
pub(crate) mod test_login;
pub(crate) mod user;
