//! The commands that call a node's API, and what all commands share: the connection to a node, and
//! the terminal.
//!
//! This crate must not depend on the server. So it builds beside the server, and an edit there does
//! not build it again. The program lists the commands, and has those that need the server's code.

// Only `terminal::output` prints, so that all output is escaped.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod client;
#[expect(missing_docs, reason = "the help of each command describes it")]
pub mod command;
pub mod terminal;

use std::path::PathBuf;

use clap::Args;
use watchword_base::error_chain::chain;

/// The default path of the node's file.
pub const NODE_FILE: &str = "/etc/watchword/watchword.toml";

/// Exit status for wrong usage. clap has the same.
const WRONG_USAGE: i32 = 2;

/// Which node to speak to.
#[derive(Args, Clone, Debug)]
pub struct NodeArgs {
    /// Configuration file
    #[arg(
        long,
        value_name = "FILE",
        env = "WATCHWORD_CONFIG",
        default_value = NODE_FILE,
        global = true
    )]
    pub config: PathBuf,
    /// Run the command with this administrator's permissions
    #[arg(long = "as", value_name = "USER", global = true)]
    pub acting_as: Option<String>,
    /// Idempotency key (32 hexadecimal digits); the change is applied only once, even if the
    /// command is repeated
    #[arg(long = "request", value_name = "ID", global = true)]
    pub request: Option<String>,
    /// Ticket number or justification, which the audit log stores with each change
    #[arg(
        long,
        value_name = "TEXT",
        env = "WATCHWORD_TICKET",
        hide_env_values = true,
        global = true
    )]
    pub ticket: Option<String>,
    /// If the node is disconnected from the cluster, use its last known state, which may be out of
    /// date
    #[arg(long, global = true)]
    pub last_state: bool,
}

/// The options of a command that only lists something.
#[derive(Args)]
pub struct ListArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: terminal::output::FormatArgs,
}

/// Why a command has failed: one line for the user.
#[derive(Debug)]
pub struct Failure(pub String);

impl<E: std::error::Error> From<E> for Failure {
    fn from(error: E) -> Self {
        Self(chain(&error))
    }
}

impl Failure {
    /// A failure for this reason.
    pub fn new(reason: impl Into<String>) -> Self {
        Self(reason.into())
    }

    /// Prints all but the last of `failures`, which is printed when the command ends.
    fn several(failures: impl IntoIterator<Item = Self>) -> Self {
        let print_earlier = |earlier: Self, later| {
            earlier.print();
            later
        };
        failures
            .into_iter()
            .reduce(print_earlier)
            .unwrap_or_else(|| Self::new("the command failed"))
    }

    /// Prints the reason on standard error.
    pub fn print(&self) {
        let reason = terminal::local_time::localised(&self.0.replace('\n', " "));
        terminal::output::print_note(&format!("watchword: {reason}"));
    }
}

/// How a command has ended.
pub type Done = Result<(), Failure>;

/// Ends the process for an argument that only the node could show to be wrong.
pub fn exit_for_wrong_usage(reason: &str) -> ! {
    terminal::output::print_note(&format!("watchword: {reason}"));
    std::process::exit(WRONG_USAGE)
}

/// Creates a runtime for commands that talk to a node.
pub fn small_runtime() -> Result<tokio::runtime::Runtime, Failure> {
    Ok(tokio::runtime::Builder::new_current_thread().enable_all().build()?)
}
