//! The state and its commands as bytes.

mod golden;
mod released;
mod replication;
