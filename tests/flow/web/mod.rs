//! Web applications: one session, and the protocols over it.

mod administration;
pub(crate) mod entra;
mod oidc;
pub(crate) mod proxy;
pub(crate) mod saml;
mod session;
