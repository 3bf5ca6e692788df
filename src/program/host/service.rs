//! The systemd unit of the package, which `init` and `join` start.

use std::path::Path;
use std::process::Command;

use rustix::process::geteuid;
use watchword_cli::{Done, Failure, NODE_FILE};

/// The unit that the package installs.
const UNIT_FILE: &str = "/usr/lib/systemd/system/watchword.service";

/// Returns the command that runs the node of `file`.
pub(crate) fn how_to_run(file: &Path) -> String {
    match is_installed(file) {
        true => "systemctl start watchword".to_owned(),
        false => format!("watchword serve --config {}", file.display()),
    }
}

/// Whether systemd runs the node of `file`.
pub(super) fn is_installed(file: &Path) -> bool {
    let is_packaged = file == Path::new(NODE_FILE) && Path::new(UNIT_FILE).exists();
    is_packaged && sd_notify::booted().unwrap_or(false)
}

/// Whether this process should start the unit for the node of `file`. If it is the main process of
/// a unit itself, that unit's author has decided how the node runs.
pub(super) fn may_start(file: &Path) -> bool {
    let main_process = std::env::var("SYSTEMD_EXEC_PID");
    let is_unit = main_process.is_ok_and(|id| id == std::process::id().to_string());
    is_installed(file) && geteuid().is_root() && !is_unit
}

/// Starts the unit, and waits until the node runs.
pub(super) fn start() -> Done {
    let reason = match Command::new("systemctl").args(["start", "watchword"]).output() {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(_) => "for details, run: journalctl -u watchword".to_owned(),
        Err(error) => format!("cannot run systemctl: {error}"),
    };
    Err(Failure::new(format!("the node was created but did not start; {reason}")))
}
