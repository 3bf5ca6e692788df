//! The harness leaves no process behind.

use std::fs;
use std::process::Command;
use std::time::Instant;

use crate::harness::{Process, may_look_again};

#[test]
fn what_a_child_has_started_ends_with_it() {
    let script = "setsid sh -c 'echo $$; exec sleep 1000' & wait";
    let process = Process::spawn("a shell", Command::new("sh").args(["-c", script]));
    let id = process.wait_for_output("that its child runs", |line| line.parse::<u32>().ok());
    // In a container, nothing may reap an orphan.
    let is_running = || {
        let status = fs::read_to_string(format!("/proc/{id}/status"));
        status.is_ok_and(|status| !status.contains("(zombie)"))
    };
    assert!(is_running());
    drop(process);
    let begun = Instant::now();
    while is_running() {
        assert!(may_look_again(begun), "the grandchild still runs");
    }
}
