//! The socket of the node on this host.
//!
//! Only the server's code can read a node's configuration file and its data directory. So the program
//! provides the function that finds the socket, before it runs its one command.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use crate::Failure;

/// Finds the socket of the node with this configuration file.
pub type Finder = fn(&Path) -> Result<NodeSocket, Failure>;

static FINDER: OnceLock<Finder> = OnceLock::new();

/// Where a node of this host answers.
#[derive(Clone)]
pub struct NodeSocket {
    /// The Unix socket.
    pub path: PathBuf,
    /// The node's data directory.
    pub data_dir: PathBuf,
    /// Tells from that directory why the node does not answer, and what to do.
    pub explain_silence: fn(&Path) -> String,
}

/// Sets how all commands find their node. Only the first call in a process has an effect.
pub fn find_with(finder: Finder) {
    FINDER.get_or_init(|| finder);
}

/// The socket of the node whose configuration is in `file`.
pub(super) fn find(file: &Path) -> Result<NodeSocket, Failure> {
    let finder =
        FINDER.get().ok_or_else(|| Failure::new("this program cannot find a local node"))?;
    finder(file)
}
