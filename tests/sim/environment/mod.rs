//! What the nodes run on: hosts, the network, time and randomness.

pub mod distance;
pub mod entropy;
pub mod host;
pub mod net;
