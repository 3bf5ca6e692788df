//! The program: reads its file, starts the parts of a node in order and stops them in reverse.
//!
//! A login goes through these crates: a front ([`watchword_front_radius`]) reads the request,
//! [`watchword_auth`] checks it against the replicated state and proposes the decision, and the
//! front answers. [`watchword_admin`] carries out what administrators do. [`watchword_front_web`]
//! offers that over HTTP, and [`cli`] uses it. [`join`] asks a cluster to accept this node, and
//! [`node::admission`] answers such requests. [`node`] starts and stops all of them according to its
//! [`config`].

// Only `cli::terminal::output` prints, so that all output is escaped.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod cli;
pub mod config;
pub mod join;
pub mod logging;
pub mod metrics;
pub mod node;
mod watchdog;
