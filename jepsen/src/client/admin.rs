//! The command line of the product. Each call is a process of its own, as if a script had started
//! it.
//!
//! Only this file decides the outcome of a command. If a command could not reach its node, or the
//! state machine refused it, it certainly changed nothing: `fail`. If there was no answer in time,
//! or the answer was "unknown", it may have changed something: `info`. Every other failure of a
//! change is also `info`, because a change is followed by a read of the result, and the message
//! does not say which of the two has failed. A read that failed is `fail`, because it changes
//! nothing.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use serde_json::Value;

use crate::history::Kind;
use crate::wait;

/// How long the harness waits for a command during faults. Then the outcome is unknown.
pub(super) const TIMEOUT: Duration = Duration::from_secs(8);

/// Beginnings of messages that say that the node has proposed nothing.
const UNDONE: [&str; 5] = [
    "watchword: cannot reach the node",
    "watchword: cannot reach a node",
    "watchword: too many proposals are in flight",
    "watchword: no pending sign-ins",
    "watchword: permission ",
];

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// Its standard output.
    pub stdout: String,
    /// Its standard error.
    pub stderr: String,
    /// Its exit status. `None` if it took too long, or a signal has ended it.
    pub status: Option<i32>,
}

impl Answer {
    /// Runs a command to its end, or until `timeout` is over.
    ///
    /// # Errors
    /// When it cannot be started. That is a problem of the harness, not an outcome.
    pub(super) fn of(command: &mut Command, input: &str, timeout: Duration) -> Result<Self> {
        // Files, not pipes: the command never blocks on a full pipe.
        let (mut stdin, mut stdout, mut stderr) = (scratch()?, scratch()?, scratch()?);
        stdin.write_all(input.as_bytes())?;
        stdin.seek(SeekFrom::Start(0))?;
        let mut child = command
            .stdin(Stdio::from(stdin))
            .stdout(Stdio::from(stdout.try_clone()?))
            .stderr(Stdio::from(stderr.try_clone()?))
            .spawn()
            .with_context(|| format!("cannot start {}", command.get_program().display()))?;
        let status = wait(&mut child, timeout)?;
        Ok(Self { stdout: content(&mut stdout)?, stderr: content(&mut stderr)?, status })
    }

    /// The outcome of a change.
    pub fn change(&self) -> Kind {
        match self.status {
            Some(0) => Kind::Ok,
            // The command line checks its usage before it sends anything.
            Some(2) => Kind::Fail,
            Some(_) if UNDONE.iter().any(|start| self.stderr.starts_with(start)) => Kind::Fail,
            Some(_) if self.is_not_found() => Kind::Fail,
            Some(_) | None => Kind::Info,
        }
    }

    /// Such as `watchword: user "jo" not found`. A message with a cause behind it may say more.
    fn is_not_found(&self) -> bool {
        let message = self.stderr.trim_end().strip_prefix("watchword: ");
        message.is_some_and(|message| message.ends_with(" not found") && !message.contains(": "))
    }

    /// The outcome of a read.
    pub fn read(&self) -> Kind {
        if self.status == Some(0) { Kind::Ok } else { Kind::Fail }
    }

    /// The reason if it is not `ok`.
    pub fn error(&self) -> Option<String> {
        match self.status {
            Some(0) => None,
            Some(_) => Some(self.stderr.trim().to_owned()),
            None => Some("no answer in time".to_owned()),
        }
    }

    /// Parses its standard output as JSON.
    ///
    /// # Errors
    /// When it failed, or its output is no JSON.
    pub fn json(&self) -> Result<Value> {
        if let Some(error) = self.error() {
            bail!("{error}");
        }
        serde_json::from_str(&self.stdout).with_context(|| format!("no JSON: {}", self.stdout))
    }
}

/// The command line for one node.
#[derive(Clone, Debug)]
pub struct Admin {
    program: PathBuf,
    config: PathBuf,
    timeout: Duration,
}

impl Admin {
    /// Makes the command line of `program` for the node with the configuration file `config`.
    pub fn new(program: &Path, config: &Path) -> Self {
        Self { program: program.to_owned(), config: config.to_owned(), timeout: TIMEOUT }
    }

    /// Lets each command run to its end, for the times before and after the faults. A command with
    /// many rows takes long on a slow machine, and gives up by itself when its node stops answering.
    #[must_use]
    pub fn without_timeout(self) -> Self {
        Self { timeout: crate::runner::TIMEOUT, ..self }
    }

    /// Runs a command.
    ///
    /// # Errors
    /// When it cannot be started.
    pub fn run(&self, arguments: &[&str]) -> Result<Answer> {
        self.run_with(arguments, "")
    }

    /// Runs a command with standard input.
    ///
    /// # Errors
    /// As [`Admin::run`].
    pub fn run_with(&self, arguments: &[&str], input: &str) -> Result<Answer> {
        self.run_for(arguments, input, self.timeout)
    }

    /// Runs a command with JSON output.
    ///
    /// # Errors
    /// When it fails.
    pub fn json(&self, arguments: &[&str]) -> Result<Value> {
        let answer = self.run(&[arguments, &["--format", "json"]].concat())?;
        answer.json().with_context(|| arguments.join(" "))
    }

    /// Runs a command with standard input and its own time limit.
    ///
    /// # Errors
    /// As [`Admin::run`].
    pub fn run_for(&self, arguments: &[&str], input: &str, timeout: Duration) -> Result<Answer> {
        let mut command = Command::new(&self.program);
        command.args(arguments).arg("--config").arg(&self.config).env_remove("WATCHWORD_CONFIG");
        Answer::of(&mut command, input, timeout)
    }
}

/// Waits for the exit status. `None` if the command had to be killed.
fn wait(child: &mut Child, timeout: Duration) -> Result<Option<i32>> {
    if !wait::for_exit(child, timeout)? {
        child.kill()?;
    }
    // After a signal, also after ours, there is no exit status.
    Ok(child.wait()?.code())
}

/// Makes a file without a name.
fn scratch() -> Result<File> {
    use std::os::unix::fs::OpenOptionsExt;
    const O_TMPFILE: i32 = 0o20_200_000;
    File::options()
        .read(true)
        .write(true)
        .custom_flags(O_TMPFILE)
        .mode(0o600)
        .open(std::env::temp_dir())
        .context("no scratch file")
}

fn content(file: &mut File) -> Result<String> {
    let mut text = String::new();
    file.seek(SeekFrom::Start(0))?;
    file.read_to_string(&mut text)?;
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: Option<i32>, stderr: &str) -> Answer {
        Answer { stdout: String::new(), stderr: stderr.to_owned(), status }
    }

    #[test]
    fn only_what_provably_did_not_happen_is_a_failed_change() {
        let change = |status, stderr| answer(status, stderr).change();
        assert_eq!(change(Some(0), ""), Kind::Ok);
        assert_eq!(change(Some(2), "error: unexpected argument"), Kind::Fail);
        assert_eq!(change(Some(1), "watchword: cannot reach the node at /x (is it"), Kind::Fail);
        assert_eq!(change(Some(1), "watchword: user \"jo\" not found\n"), Kind::Fail);
        assert_eq!(change(Some(1), "watchword: no pending sign-ins"), Kind::Fail);
        let refused = "watchword: permission users.edit is required";
        assert_eq!(change(Some(1), refused), Kind::Fail);
        assert_eq!(
            change(Some(1), "watchword: the outcome of the proposal is unknown"),
            Kind::Info
        );
        // The change may have been made, and the read after it failed.
        let unclear = "watchword: the leader of the cluster cannot be reached";
        assert_eq!(change(Some(1), unclear), Kind::Info);
        assert_eq!(change(None, ""), Kind::Info);
    }

    #[test]
    fn a_read_that_failed_is_failed() {
        assert_eq!(answer(None, "").read(), Kind::Fail);
        assert_eq!(answer(Some(1), "watchword: a quorum of the").read(), Kind::Fail);
    }

    #[test]
    fn a_command_that_hangs_is_ended_and_its_outcome_unknown() {
        let admin = Admin::new(Path::new("/bin/sh"), Path::new("ignored"));
        let hanging =
            admin.run_for(&["-c", "echo begun; exec sleep 1000"], "", Duration::from_millis(200));
        let hanging = hanging.expect("started");
        assert_eq!((hanging.status, &*hanging.stdout), (None, "begun\n"));
        let reading = admin.run_for(&["-c", "cat >&2; exit 1"], "input", TIMEOUT);
        assert_eq!(reading.expect("started"), answer(Some(1), "input"));
    }
}
