//! Single seeds of the simulation. `tests/run seeds` has many more.

use std::env;
use std::process::Command;

use watchword_sim::seeds::{self, RunKind};

/// The seed, in the process that runs it.
const CHILD_SEED: &str = "WATCHWORD_SEED_PROCESS";

#[test]
fn no_invariant_breaks_in_one_seed_with_faults() {
    run_in_child("no_invariant_breaks_in_one_seed_with_faults", RunKind::Faults(10_000));
}

#[test]
fn no_invariant_breaks_in_one_seed_with_a_restore() {
    run_in_child("no_invariant_breaks_in_one_seed_with_a_restore", RunKind::Restore);
}

/// Other tests initialise statics that the nodes share, and so would change what follows from the seed.
fn run_in_child(test: &str, kind: RunKind) {
    if let Ok(seed) = env::var(CHILD_SEED) {
        seeds::in_this_process(seed.parse().expect("a seed"), kind, None).expect("the seed passes");
        return;
    }
    let child = Command::new(env::current_exe().expect("a program"))
        .args(["--exact", &format!("simulation::{test}")])
        .env(CHILD_SEED, "1")
        .output()
        .expect("it starts");
    let printed = String::from_utf8_lossy(&child.stdout);
    assert!(child.status.success() && printed.contains(" 1 passed"), "{printed}");
}
