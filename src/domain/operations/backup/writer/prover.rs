//! Runs the proof of a base. A restore takes as much memory as the node, so a child process does it.

use std::fs;
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

use watchword_backup::proof::Proof;
use watchword_base::output::escaped;
use zeroize::Zeroizing;

/// A state in memory is about so many times as large as its base.
const MEMORY_PER_BASE_BYTE: u64 = 10;

/// Who proves a base.
#[derive(Clone, Copy, Debug)]
pub enum Prover {
    /// This program, started again with this command. It reads a [`Proof`] as JSON from standard input.
    Child(&'static str),
    /// This process, in a simulation.
    InProcess,
}

impl Prover {
    /// Proves a base of so many `bytes`. Blocks.
    pub(super) fn prove(self, proof: &Proof, bytes: u64) -> Result<(), String> {
        let Self::Child(command) = self else { return proof.run() };
        let needed = bytes.saturating_mul(MEMORY_PER_BASE_BYTE);
        if let Some(free) = free_memory().filter(|free| *free < needed) {
            return Err(format!(
                "that needs {} MB of memory, and only {} MB are free",
                needed / 1_000_000,
                free / 1_000_000
            ));
        }
        run_child(command, proof)
            .map_err(|error| format!("cannot run the test restore: {error}"))?
    }
}

fn run_child(command: &str, proof: &Proof) -> std::io::Result<Result<(), String>> {
    // This is still the running release after a package has replaced the program.
    let mut child = Command::new("/proc/self/exe")
        .arg0("watchword")
        .arg(command)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()?;
    let request = Zeroizing::new(serde_json::to_vec(proof)?);
    let sent = child.stdin.take().map(|mut input| input.write_all(&request));
    let output = child.wait_with_output()?;
    if output.status.success() {
        return sent.transpose().map(|_| Ok(()));
    }
    let errors = String::from_utf8_lossy(&output.stderr);
    Ok(Err(match errors.trim_end().lines().next_back() {
        Some(line) => escaped(line.trim_start_matches("watchword: ")).to_string(),
        None => format!("the test restore ended with {}", output.status),
    }))
}

/// What the host and this process's control group have left, in bytes, if the kernel says so.
fn free_memory() -> Option<u64> {
    let available = kilobytes("/proc/meminfo", "MemAvailable:")? * 1024;
    Some(available.min(left_in_control_group().unwrap_or(u64::MAX)))
}

/// The group's own count includes the page cache, which gives way.
fn left_in_control_group() -> Option<u64> {
    let groups = fs::read_to_string("/proc/self/cgroup").ok()?;
    let group = groups.lines().find_map(|line| line.strip_prefix("0::"))?;
    let limit = fs::read_to_string(format!("/sys/fs/cgroup{group}/memory.max")).ok()?;
    let used = kilobytes("/proc/self/status", "RssAnon:")? * 1024;
    Some(limit.trim().parse::<u64>().ok()?.saturating_sub(used))
}

fn kilobytes(file: &str, label: &str) -> Option<u64> {
    let text = fs::read_to_string(file).ok()?;
    let value = text.lines().find_map(|line| line.strip_prefix(label))?;
    value.split_whitespace().next()?.parse().ok()
}
