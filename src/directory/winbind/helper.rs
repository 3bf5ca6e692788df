//! One `ntlm_auth` process. It answers one question after the other. Question and answer are lines
//! of `Name: value`; a line with a dot ends them.

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::unix::pipe::{Receiver, Sender};
use zeroize::Zeroizing;

/// Longest answer, in bytes. A real answer has a few short lines.
const ANSWER_BYTES_MAX: u64 = 4_096;
/// The permissions that let other users than the owner write.
const WRITABLE_BY_OTHERS: u32 = 0o022;

/// What a helper is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// It checks responses.
    Login,
    /// It changes passwords.
    Change,
}

impl Purpose {
    /// The name of the protocol for this purpose.
    const fn protocol(self) -> &'static str {
        match self {
            Self::Login => "ntlm-server-1",
            Self::Change => "ntlm-change-password-1",
        }
    }
}

/// Why a helper has not answered.
#[derive(Debug, thiserror::Error)]
pub enum HelperError {
    /// It cannot be started.
    #[error("cannot start {program}")]
    Start {
        /// The program.
        program: String,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// Another user could have replaced the program.
    #[error(
        "{0} must be a file that is owned by root or the node's user and is not writable by \
         others"
    )]
    Untrusted(String),
    /// It has ended, or the pipe to it is broken.
    #[error("a {program} helper process exited")]
    Pipe {
        /// The program.
        program: String,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// It has not answered in time.
    #[error("a {0} helper process timed out")]
    Timeout(String),
    /// Its answer does not fit the question.
    #[error("unexpected response from a {program} helper process: {said:?}")]
    Unexpected {
        /// The program.
        program: String,
        /// The beginning of its answer.
        said: String,
    },
}

/// A helper that waits for a question. Dropping it ends the process.
pub(super) struct Helper {
    program: String,
    child: ChildGuard,
    stdin: Sender,
    stdout: BufReader<Receiver>,
}

/// A process that ends when this is dropped.
struct ChildGuard(Option<Child>);

impl Drop for ChildGuard {
    fn drop(&mut self) {
        let Some(mut child) = self.0.take() else { return };
        // This fails if the process has already ended.
        let _ = child.kill();
        // Waiting removes the dead process from the process table. That can take long if a disk
        // hangs, so a thread does it.
        let _ = std::thread::Builder::new().spawn(move || child.wait());
    }
}

/// A helper's answer: names and values, in order.
pub(super) struct HelperFields(Vec<(String, Zeroizing<String>)>);

impl HelperFields {
    /// The value with this name.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(one, _)| one == name).map(|(_, value)| value.as_str())
    }
}

impl Helper {
    /// Starts a helper.
    pub(super) fn start(program: &str, purpose: Purpose) -> Result<Self, HelperError> {
        let failed = |source| HelperError::Start { program: program.to_owned(), source };
        let owner = Path::new(program).metadata().map_err(failed)?;
        // The program runs with the node's rights, so no other user may be able to change it.
        let is_trusted =
            owner.is_file() && is_own(owner.uid()) && owner.mode() & WRITABLE_BY_OTHERS == 0;
        if !is_trusted {
            return Err(HelperError::Untrusted(program.to_owned()));
        }
        let protocol = format!("--helper-protocol={}", purpose.protocol());
        let mut child = Command::new(program)
            .arg(protocol)
            .arg("--allow-mschapv2")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .map_err(failed)?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let child = ChildGuard(Some(child));
        let pipes = pipes.ok_or(io::ErrorKind::BrokenPipe.into()).and_then(|(stdin, stdout)| {
            let stdin = Sender::from_owned_fd(OwnedFd::from(stdin))?;
            Ok((stdin, Receiver::from_owned_fd(OwnedFd::from(stdout))?))
        });
        let (stdin, stdout) = pipes.map_err(failed)?;
        Ok(Self { program: program.to_owned(), child, stdin, stdout: BufReader::new(stdout) })
    }

    /// Whether the process still runs.
    pub(super) fn is_running(&mut self) -> bool {
        self.child.0.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(None)))
    }

    /// Asks `question`: lines without the dot at the end. Returns the helper only if it has
    /// answered in time. After a failure or a time-out its next answer could belong to another
    /// user, so the helper must end.
    pub(super) async fn ask(
        mut self,
        question: &str,
        timeout: Duration,
    ) -> Result<(Self, HelperFields), HelperError> {
        let answered = tokio::time::timeout(timeout, self.exchange(question)).await;
        let answer = answered.map_err(|_| HelperError::Timeout(self.program.clone()))??;
        Ok((self, answer))
    }

    async fn exchange(&mut self, question: &str) -> Result<HelperFields, HelperError> {
        let program = &self.program;
        let broken = |source| HelperError::Pipe { program: program.clone(), source };
        let whole = Zeroizing::new(format!("{question}.\n"));
        self.stdin.write_all(whole.as_bytes()).await.map_err(broken)?;
        self.stdin.flush().await.map_err(broken)?;
        let mut lines = Vec::new();
        let mut stdout = (&mut self.stdout).take(ANSWER_BYTES_MAX);
        loop {
            let mut line = Zeroizing::new(String::with_capacity(128));
            let length = stdout.read_line(&mut line).await.map_err(broken)?;
            let text = line.trim_end_matches(['\r', '\n']);
            let unexpected =
                || HelperError::Unexpected { program: program.clone(), said: shortened(text) };
            match text {
                _ if length == 0 => return Err(broken(io::ErrorKind::UnexpectedEof.into())),
                // After an error it writes two dots. The second one comes before the next answer.
                "." if lines.is_empty() => {}
                "." => return Ok(HelperFields(lines)),
                _ => {
                    let (name, value) = text.split_once(": ").ok_or_else(unexpected)?;
                    // It has not understood the question, and the answers may be out of step from
                    // now on.
                    if name == "Error" {
                        return Err(unexpected());
                    }
                    lines.push((name.to_owned(), Zeroizing::new(value.to_owned())));
                }
            }
        }
    }

    /// The error for an answer that does not fit the question.
    pub(super) fn unexpected(program: &str, said: &str) -> HelperError {
        HelperError::Unexpected { program: program.to_owned(), said: shortened(said) }
    }
}

/// Whether the owner is root or the node's own user.
fn is_own(owner: u32) -> bool {
    owner == 0 || owner == rustix::process::geteuid().as_raw()
}

/// Shortens a text for the log.
fn shortened(text: &str) -> String {
    text.chars().take(200).collect()
}
