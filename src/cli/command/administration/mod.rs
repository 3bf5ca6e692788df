//! Commands about the cluster's settings, its administrators and its certificate.

pub mod certificate;
pub mod configuration;
pub mod roles;
pub mod settings;
pub mod setup;
