//! Real processes of Watchword and no other program: the command line, a cluster of three nodes, and the
//! manual.
//!
//! These tests are part of `cargo test`. One that needs another program, root or more than some
//! seconds belongs in `tests/it`.

#![expect(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a test that cannot continue fails"
)]

#[expect(dead_code, unused_imports, reason = "only `tests/it` uses the peers")]
#[path = "../it/harness/mod.rs"]
mod harness;

mod bootstrap;
mod cli;
mod manual;
mod replication;
mod saved_logs;
