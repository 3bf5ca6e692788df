//! A witness: its file, and its process.

use std::fs;
use std::net::SocketAddr;
use std::time::Instant;

use serde_json::Value;

use super::{Directory, Node, Outcome, Process, get, may_look_again};

/// A running witness. When this is dropped, the process is killed and the directory removed.
pub struct Witness {
    // This field comes first, so that the process has ended before its directory is removed.
    pub process: Process,
    pub directory: Directory,
    pub metrics: SocketAddr,
}

impl Directory {
    /// Makes a directory for a witness. Its file has neither `[key]` nor `[radius]`.
    pub fn for_witness() -> Self {
        let directory = Self::for_peers();
        let text = fs::read_to_string(directory.config()).expect("its file");
        let is_kept = |part: &&str| !part.starts_with("[key]") && !part.starts_with("[radius]");
        let kept: Vec<_> = text.split("\n\n").filter(is_kept).collect();
        directory.write_file("watchword.toml", &kept.join("\n\n"));
        directory
    }

    /// Joins the cluster of `other` as a witness, with these further arguments, and waits until
    /// the witness is ready.
    pub fn join_as_witness(self, other: &Node, arguments: &[&str]) -> Witness {
        let (address, token) = (other.directory().peers(), other.token(&["--witness"]));
        let join = ["join", &address, "--witness", "--token", &token];
        self.start_witness(&[&join[..], arguments].concat()).ready()
    }

    /// Runs the witness that has joined here. It need not become ready.
    pub fn serve_witness(self) -> Witness {
        self.start_witness(&["serve"])
    }

    fn start_witness(self, arguments: &[&str]) -> Witness {
        let process = Process::spawn("the witness", &mut self.command(arguments));
        let metrics = process.wait_for_error("that it has started", |line| {
            let line: Value = serde_json::from_str(line).ok()?;
            (line["message"] == "node started").then(|| line["metrics"].as_str()?.parse().ok())?
        });
        Witness { process, directory: self, metrics }
    }
}

impl Witness {
    /// Waits until the witness is in contact with the leader.
    pub fn ready(self) -> Self {
        let begun = Instant::now();
        while get(self.metrics, "/health/ready").0 != 200 {
            assert!(may_look_again(begun), "it never gets ready\n{}", self.process);
        }
        self
    }

    /// Runs a command on the witness's host.
    pub fn cli(&self, arguments: &[&str]) -> Outcome {
        self.directory.cli(arguments)
    }

    /// Stops the witness in the regular way. Returns the directory and the whole log.
    pub fn stop(self) -> (Directory, String) {
        let Self { mut process, directory, .. } = self;
        process.signal("TERM");
        let status = process.wait();
        assert!(status.success(), "a clean end: {status}\n{process}");
        (directory, process.errors())
    }
}
