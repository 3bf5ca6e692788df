//! Keeps the node of a rehearsal away from everything else. It has production's settings, so it would send
//! emails, ask directories and hide an outage from the heartbeat URL.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use seccompiler::{
    BackendError, BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition,
    SeccompFilter, SeccompRule,
};
use watchword_keys::create_private;

use super::RestoreRefusal;
use crate::NodeError;
use crate::config::Config;

/// Any free ports, so that the rehearsal can run beside a node.
const CONFIG: &str = r#"data_dir = "data"

[key]
key_file = "data.key"

[peers]
listen = "127.0.0.1:0"
advertise = "127.0.0.1:7400"

[radius]
listen = ["127.0.0.1:0"]
accounting = []

[https]
listen = "127.0.0.1:0"

[metrics]
listen = "127.0.0.1:0"
"#;

/// Writes the configuration file of a rehearsal into the empty `directory`, and returns it with its path.
///
/// # Errors
/// When it cannot be written.
pub fn rehearsal_config(directory: &Path) -> Result<(Config, PathBuf), NodeError> {
    let file = directory.join("watchword.toml");
    create_private(&file, CONFIG.as_bytes())?;
    Ok((Config::for_rehearsal(&file, CONFIG)?, file))
}

/// From now on, the kernel lets neither this process nor its children connect anywhere, or open another
/// socket for IP. So no sender can be forgotten. The sockets that are bound already are on loopback.
pub(crate) fn cut_off_network() -> Result<(), RestoreRefusal> {
    let filter = filter().map_err(|error| RestoreRefusal::Isolation(error.to_string()))?;
    seccompiler::apply_filter_all_threads(&filter)
        .map_err(|error| RestoreRefusal::Isolation(error.to_string()))
}

fn filter() -> Result<BpfProgram, BackendError> {
    let unix = u64::from(libc::AF_UNIX.cast_unsigned());
    let not_unix = SeccompCondition::new(0, SeccompCmpArgLen::Dword, SeccompCmpOp::Ne, unix)?;
    let refused = BTreeMap::from([
        (libc::SYS_connect, Vec::new()),
        (libc::SYS_socket, vec![SeccompRule::new(vec![not_unix])?]),
    ]);
    let unreachable = SeccompAction::Errno(libc::ENETUNREACH.cast_unsigned());
    let architecture = std::env::consts::ARCH.try_into()?;
    SeccompFilter::new(refused, SeccompAction::Allow, unreachable, architecture)?.try_into()
}
