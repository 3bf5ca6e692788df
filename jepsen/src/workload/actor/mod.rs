//! Who acts in the workloads: clients, applications, users, their phones and a provider.

pub(super) mod application;
pub(crate) mod client;
pub(super) mod phone;
pub(super) mod provider;
pub(crate) mod users;
