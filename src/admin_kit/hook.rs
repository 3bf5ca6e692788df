//! Runs a program that the node's configuration file names. No request can choose one.

use std::ffi::OsStr;
use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use serde::Deserialize;
use watchword_base::output::escaped;

/// How much of a hook's last error line gets into a message, in characters.
const ERROR_CHARS_MAX: usize = 200;

/// A program with its first arguments. No shell reads them.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "Vec<String>")]
pub struct Hook {
    program: String,
    arguments: Vec<String>,
}

/// Why a hook has not succeeded.
#[derive(Debug, thiserror::Error)]
pub enum HookError {
    #[error("cannot run {program}")]
    Run { program: String, source: io::Error },
    #[error("{program} did not finish within {}", humantime::format_duration(*.timeout))]
    Timeout { program: String, timeout: Duration },
    #[error("{program} failed ({status}){last_line}")]
    Failed { program: String, status: ExitStatus, last_line: String },
}

impl TryFrom<Vec<String>> for Hook {
    type Error = &'static str;

    fn try_from(words: Vec<String>) -> Result<Self, Self::Error> {
        let mut words = words.into_iter();
        let program = words.next().filter(|program| program.starts_with('/'));
        let program = program.ok_or("a hook must start with the absolute path of a program")?;
        Ok(Self { program, arguments: words.collect() })
    }
}

impl Hook {
    /// The path of its program.
    pub fn program(&self) -> &str {
        &self.program
    }

    /// Runs it with more `arguments` and environment `variables`. If the time is over or this future is
    /// dropped, the program and its children are killed.
    pub async fn run(
        &self,
        arguments: &[&str],
        variables: &[(&str, &OsStr)],
        timeout: Duration,
    ) -> Result<(), HookError> {
        let program = self.program.clone();
        let failed = |source| HookError::Run { program: self.program.clone(), source };
        let mut command = Command::new(&program);
        command.args(&self.arguments).args(arguments).envs(variables.iter().copied());
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
        let child = command.process_group(0).spawn().map_err(failed)?;
        let mut group = KillOnDrop(Some(Pid::from_child(&child)));
        let waiting = tokio::task::spawn_blocking(move || child.wait_with_output());
        let Ok(output) = tokio::time::timeout(timeout, waiting).await else {
            return Err(HookError::Timeout { program, timeout });
        };
        group.0 = None;
        let output = output.map_err(io::Error::other).flatten().map_err(failed)?;
        if output.status.success() {
            return Ok(());
        }
        let errors = String::from_utf8_lossy(&output.stderr);
        let last_line = errors.trim_end().lines().next_back().map_or_else(String::new, |line| {
            format!(": {}", escaped(line).chars().take(ERROR_CHARS_MAX).collect::<String>())
        });
        Err(HookError::Failed { program, status: output.status, last_line })
    }
}

struct KillOnDrop(Option<Pid>);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        if let Some(Err(error)) = self.0.map(|group| kill_process_group(group, Signal::KILL)) {
            tracing::debug!(%error, "the hook has ended already");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn run(script: &str, timeout: Duration) -> Result<(), String> {
        let hook = Hook::try_from(["/bin/sh", "-c", script].map(str::to_owned).to_vec());
        let (hook, variables) = (hook.expect("a hook"), [("FILE", OsStr::new("a b"))]);
        hook.run(&["sh", "first"], &variables, timeout).await.map_err(|error| error.to_string())
    }

    #[tokio::test]
    async fn a_hook_gets_its_input_and_its_failure_is_explained() {
        let minute = Duration::from_secs(60);
        assert_eq!(run(r#"[ "$1 $FILE" = "first a b" ]"#, minute).await, Ok(()));
        let failed = run("echo one >&2; echo two >&2; exit 3", minute).await;
        assert_eq!(failed, Err("/bin/sh failed (exit status: 3): two".to_owned()));
        // The runtime would wait for a child that survived.
        let late = run("sleep 3600; true", Duration::from_millis(50)).await;
        assert_eq!(late, Err("/bin/sh did not finish within 50ms".to_owned()));
        assert!(Hook::try_from(vec!["rsync".to_owned()]).is_err());
    }
}
