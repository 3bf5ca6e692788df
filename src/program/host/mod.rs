//! Commands that run a server, or work on the files of this host.

pub(crate) mod audit;
pub(crate) mod backup;
mod backup_source;
pub(crate) mod check;
pub(crate) mod delivery;
mod gap;
pub(crate) mod init;
mod ip_family;
pub(crate) mod join;
pub(crate) mod log_dump;
pub(crate) mod mirror;
pub(crate) mod naming;
pub(crate) mod owner_link;
pub(crate) mod ownership;
pub(crate) mod portal;
pub(crate) mod recover;
pub(crate) mod rekey;
pub(crate) mod restore;
mod saved_logs;
pub(crate) mod serve;
pub(crate) mod service;
pub(crate) mod socket;
pub(crate) mod support;
pub(crate) mod verify;

use clap::Arg;
use tokio::runtime::{Builder, Runtime};
use watchword_cli::Failure;

/// For commands that use only the node's file of `NodeArgs`. Scripts may still pass them the other
/// flags, which do nothing there.
pub(crate) fn hide_api_flags(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "acting_as" | "request" | "ticket" | "last_state" => flag.hide(true),
        _ => flag,
    }
}

/// Creates a runtime for a node.
fn node_runtime() -> Result<Runtime, Failure> {
    Ok(Builder::new_multi_thread().enable_all().build()?)
}
