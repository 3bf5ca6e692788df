//! Commands for trying and measuring Watchword: a demo cluster, a simulated phone and a load
//! generator. No node needs them.

// Only `watchword_cli::terminal::output` prints, so that all output is escaped.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod bench;
pub mod demo;
pub mod phone_app;
