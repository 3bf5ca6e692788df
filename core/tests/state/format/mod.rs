//! The state and its commands as bytes.

mod format2;
mod golden;
mod replication;
