//! Commands that run to their end, and their results.

use std::env;
use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

use serde_json::Value;

use super::{Process, ROOT};

/// How a command ended.
pub struct Outcome {
    command: String,
    /// Its exit status; `None` when a signal ended it.
    pub status: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

/// The absolute path of the program under test: `WATCHWORD_PROGRAM`, or else the program that cargo
/// built with the test.
pub fn program() -> &'static str {
    static PROGRAM: LazyLock<String> = LazyLock::new(|| {
        let named = env::var_os("WATCHWORD_PROGRAM")
            .or_else(|| env::var_os("CARGO_BIN_EXE_watchword"))
            .expect("run this test with cargo, or set WATCHWORD_PROGRAM");
        // Commands run in the directory of their node.
        let path = Path::new(ROOT).join(named);
        let found = path.canonicalize();
        let found = found.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        found.to_str().expect("a path in UTF-8").to_owned()
    });
    &PROGRAM
}

/// A command of the program under test.
pub fn watchword() -> Command {
    release(Path::new(program()))
}

/// A command of any release, by the path of its program.
pub fn release(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.env_remove("WATCHWORD_CONFIG");
    command
}

/// Runs `command` to its end with `input`.
pub fn run(command: &mut Command, input: &str) -> Outcome {
    let name = format!("{command:?}");
    let mut process = Process::spawn(&name, command);
    process.write(input);
    process.end_input();
    Outcome::of(&name, &mut process)
}

impl Outcome {
    /// Waits for the end of `process`.
    pub fn of(name: &str, process: &mut Process) -> Self {
        let status = process.wait().code();
        let (stdout, stderr) = (process.output(), process.errors());
        Self { command: name.to_owned(), status, stdout, stderr }
    }

    /// Expects success. Returns standard output.
    #[track_caller]
    pub fn done(self) -> String {
        assert_eq!(self.status, Some(0), "{self}");
        self.stdout
    }

    /// Expects success and an answer in JSON. Returns the answer.
    #[track_caller]
    pub fn json(self) -> Value {
        let text = self.done();
        serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {text}"))
    }

    /// Expects a refusal or failure, with one line on standard error. Returns that line.
    #[track_caller]
    pub fn refused(self) -> String {
        assert_eq!(self.status, Some(1), "{self}");
        assert_eq!(self.stderr.lines().count(), 1, "one line says why: {self}");
        self.stderr
    }

    /// Expects the exit status for wrong arguments. Returns standard error.
    #[track_caller]
    pub fn misused(self) -> String {
        assert_eq!(self.status, Some(2), "{self}");
        self.stderr
    }
}

impl std::fmt::Display for Outcome {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { command, status, stdout, stderr } = self;
        writeln!(f, "{command} ended with {status:?}\n--- output\n{stdout}\n--- errors\n{stderr}")
    }
}
