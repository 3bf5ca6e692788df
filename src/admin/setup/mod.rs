//! The first steps with a new cluster.

mod directory;
mod first_owner;
pub(crate) mod list;
pub(crate) mod public_port;
