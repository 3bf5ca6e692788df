//! The state and its commands as bytes.

mod frozen;
mod golden;
mod released;
mod replication;
