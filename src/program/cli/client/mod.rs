//! How commands reach a node.

pub(crate) mod batch;
pub(crate) mod connection;
pub(super) mod hint;
pub(super) mod last_state;
pub(crate) mod sign_in;
pub(crate) mod transport;
pub(crate) mod trust;
pub(crate) mod unaware;
