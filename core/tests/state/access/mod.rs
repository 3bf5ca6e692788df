//! Who may administer, and for how long.

mod credentials;
mod owner;
mod receipt;
pub(crate) mod revocation;
mod revocation_table;
mod role;
mod setup;
