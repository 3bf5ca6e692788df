//! How commands reach a node.

pub(crate) mod connection;
pub(crate) mod remote;
pub(crate) mod sign_in;
