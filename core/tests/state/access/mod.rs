//! Who may administer, and for how long.

mod credentials;
mod owner;
mod receipt;
pub(crate) mod revocation;
mod role;
mod setup;
