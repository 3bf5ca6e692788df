//! Backups, the mirror and restores, as an administrator of the cluster handles them.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

use super::node::write_private;
use super::{Db, FORM_TIMEOUT};
use crate::client::admin::Admin;
use crate::lab::{self, Process};
use crate::wait;

const RECOVERY_KEY: &str = "the-recovery-key-of-the-laboratory";
/// Part of the line with which `restore` reports its success.
const RESTORED: &str = "restored up to";
/// Part of the message of a node that a restore has left behind.
const LEFT_BEHIND: &str = "empty its data directory";
/// How long a restore may take: a debug build replays a journal slowly.
const RESTORE_TIMEOUT: Duration = Duration::from_secs(120);
/// How long an old node may run after it has returned. The cluster calls it every five seconds.
const FENCE_TIMEOUT: Duration = Duration::from_secs(30);

impl Db {
    /// The data directory of the node on `host`.
    pub(crate) fn data_directory(&self, host: usize) -> Result<PathBuf> {
        Ok(self.node(host)?.data())
    }

    /// The backup folder of the node on `host`.
    pub(crate) fn backup_folder(&self, host: usize) -> Result<PathBuf> {
        Ok(self.node(host)?.backups())
    }

    /// Runs a command that must succeed.
    pub(crate) fn order(&self, host: usize, arguments: &[&str]) -> Result<()> {
        self.node(host)?.order(arguments)
    }

    /// Empties the disk of `host`: data, key and backups.
    pub(crate) fn wipe(&self, host: usize) -> Result<()> {
        self.node(host)?.wipe()
    }

    pub(crate) fn wait_until_ready(&self, host: usize) -> Result<()> {
        wait::until(FORM_TIMEOUT, || self.ready(host))
    }

    /// Sets a recovery key that the harness knows.
    pub(crate) fn choose_recovery_key(&self) -> Result<()> {
        let file = self.recovery_key_file();
        write_private(Path::new(&file), RECOVERY_KEY)?;
        self.order(0, &["backup-schedule", "set", "--passphrase-file", &file])
    }

    fn recovery_key_file(&self) -> String {
        self.dir.join("recovery.key").display().to_string()
    }

    /// Waits until every node has written a base with the current recovery key.
    pub(crate) fn wait_for_backups(&self) -> Result<()> {
        wait::until(FORM_TIMEOUT, || {
            let shown = self.admin(0)?.json(&["backup-schedule", "show"])?;
            let nodes = shown.get("nodes").and_then(Value::as_array).context("no nodes")?;
            let written = nodes.iter().filter(|node| node["is_due"] == false).count();
            ensure!(written == self.size(), "not every node has written a backup: {shown}");
            Ok(())
        })
    }

    /// Starts a mirror on the control host, which never loses its power.
    pub(crate) fn start_mirror(&self, directory: &Path) -> Result<Process> {
        let added = self.admin(0)?.run(&["backup-schedule", "add-mirror", "laboratory"])?;
        if let Some(error) = added.error() {
            bail!("add-mirror: {error}");
        }
        let key = self.dir.join("mirror.key");
        write_private(&key, added.stdout.trim())?;
        let urls = (0..self.size()).map(|host| self.https(host)).collect::<Result<Vec<_>>>()?;
        let mut mirror = Command::new(&self.program);
        mirror.arg("mirror").arg(directory).args(["--url", &urls.join(",")]);
        mirror.arg("--key-file").arg(&key).arg("--ca-file").arg(self.certificate());
        Process::start(mirror, &self.dir.join("mirror.out"))
    }

    /// Restores the cluster from `folder` on the empty `host`, and waits until that node is ready.
    /// Returns what the command printed.
    pub(crate) fn restore(&self, host: usize, folder: &Path, stopped_at: &str) -> Result<String> {
        let node = self.node(host)?;
        let mut restore = self.restore_command(host, folder, node.config())?;
        restore.args(["--lost-nodes", "all", "--stopped-at", stopped_at]);
        let output = self.dir.join("restore.out");
        fs::write(&output, "")?;
        let status = Process::start(restore, &output)?.wait(RESTORE_TIMEOUT)?;
        let said = fs::read_to_string(output)?;
        let has_succeeded = status.is_some_and(|status| status.success());
        ensure!(has_succeeded && said.contains(RESTORED), "restore failed: {said}");
        node.start(&self.lab)?;
        self.wait_until_ready(host)?;
        Ok(said)
    }

    /// Starts a rehearsal on `host` with the configuration file of the first node, and waits until
    /// it serves. Dropping the process ends it.
    pub(crate) fn rehearse(&self, host: usize, folder: &Path) -> Result<(Process, Admin)> {
        let mut restore = self.restore_command(host, folder, self.node(0)?.config())?;
        restore.arg("--rehearse");
        let output = self.dir.join("rehearsal.log");
        let mut rehearsal = Process::start(restore, &output)?;
        let said = wait::until(RESTORE_TIMEOUT, || {
            let is_alive = rehearsal.is_alive()?;
            let said = fs::read_to_string(&output)?;
            ensure!(!is_alive || said.contains(RESTORED), "the rehearsal hangs: {said}");
            anyhow::Ok(said)
        })?;
        ensure!(said.contains(RESTORED), "the rehearsal failed: {said}");
        let config = said.split_whitespace().skip_while(|word| *word != "--config").nth(1);
        let admin = Admin::new(&self.program, Path::new(config.context("it names no file")?));
        wait::until(FORM_TIMEOUT, || {
            let error = admin.run(&["status", "--ready"])?.error();
            error.map_or(Ok(()), |error| bail!("the rehearsal does not serve: {error}"))
        })?;
        Ok((rehearsal, admin))
    }

    fn restore_command(&self, host: usize, folder: &Path, config: &Path) -> Result<Command> {
        let mut restore = self.lab.command(host, &self.program)?;
        restore.arg("restore").arg(folder).args(["--passphrase-file", &self.recovery_key_file()]);
        restore.arg("--config").arg(config).env_remove("WATCHWORD_CONFIG");
        Ok(restore)
    }

    /// Starts a node that a restore has left behind, and waits until it has stopped itself.
    pub(crate) fn return_stale(&self, host: usize) -> Result<()> {
        let node = self.node(host)?;
        if node.start_damaged(&self.lab)?.is_none() {
            wait::until(FENCE_TIMEOUT, || {
                ensure!(node.take_end()?, "the old node on {} still runs", node.name());
                Ok(())
            })?;
        }
        // A node that has failed for another reason proves nothing.
        let said = node.last_log()?;
        ensure!(said.contains(LEFT_BEHIND), "{} ended for another reason: {said}", node.name());
        Ok(())
    }
}

/// Copies a directory as an administrator does. `to` must not exist.
pub(crate) fn copy(from: &Path, to: &Path) -> Result<()> {
    lab::run(Command::new("cp").arg("--archive").arg(from).arg(to))
}

/// The current time, as `--stopped-at` takes it.
pub(crate) fn now() -> Result<String> {
    let shown = Command::new("date").args(["--utc", "+%FT%TZ"]).output().context("running date")?;
    Ok(String::from_utf8(shown.stdout)?.trim().to_owned())
}
