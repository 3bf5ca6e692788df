//! Real processes of Watchword and no other program: the command line, a cluster of three nodes, and the
//! manual.
//!
//! These tests are part of `cargo test`, except those that are marked as slow. A test that needs
//! root, or a program that a base system lacks, belongs in `tests/it`.

use watchword_harness as harness;

mod bootstrap;
mod cleanup;
mod cli;
mod manual;
mod mirror;
mod replication;
mod restore;
mod saved_logs;
