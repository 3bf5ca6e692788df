//! Operations that configure the cluster.

pub(crate) mod adfs;
pub(crate) mod api_key;
pub(crate) mod application;
pub(crate) mod catalogue;
pub(crate) mod certificate;
pub(crate) mod claims;
pub(crate) mod configuration;
pub(crate) mod dictionary;
pub(crate) mod directory;
pub(crate) mod directory_setup;
pub(crate) mod mail;
pub(crate) mod passkey;
pub(crate) mod policy;
pub(crate) mod policy_risk;
pub(crate) mod policy_syntax;
pub(crate) mod provider;
pub(crate) mod reply;
pub(crate) mod role;
pub(crate) mod scim;
pub(crate) mod setting;
pub(crate) mod setup;
pub(crate) mod signing_key;
pub(crate) mod source;
pub(crate) mod source_run;
pub(crate) mod sso;
pub(crate) mod web_client;
