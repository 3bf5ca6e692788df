//! How commands reach a node.

pub(crate) mod batch;
pub mod connection;
pub mod export;
pub mod hint;
pub mod last_state;
pub mod sign_in;
pub mod socket;
pub mod transport;
pub mod trust;
pub mod unaware;
