//! Finds the socket of a node on this host, from its configuration file.

use std::path::Path;

use watchword_base::error_chain::chain;
use watchword_cli::Failure;
use watchword_cli::client::socket::NodeSocket;
use watchword_node::config::{Config, ConfigError};
use watchword_node::setup_stage::silence;

/// The socket of the node whose configuration is in `file`.
pub(crate) fn find(file: &Path) -> Result<NodeSocket, Failure> {
    match Config::read(file) {
        Ok(config) => Ok(of(&config)),
        Err(error @ ConfigError::Missing(_)) => Err(Failure::new(format!(
            "{}; if this host is not a node, sign in first: watchword login",
            chain(&error)
        ))),
        Err(error) => Err(error.into()),
    }
}

/// The socket of the node with this configuration.
pub(super) fn of(config: &Config) -> NodeSocket {
    NodeSocket {
        path: config.admin_socket(),
        data_dir: config.data_dir.clone(),
        explain_silence: silence,
    }
}
