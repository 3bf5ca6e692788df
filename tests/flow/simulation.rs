//! One seed of the simulation. `tests/run seeds` has many more.

use std::env;
use std::process::Command;

use watchword_sim::seeds::{self, RunKind};

/// Set in the process that runs the seed.
const IS_CHILD: &str = "WATCHWORD_SEED_PROCESS";

#[test]
fn no_invariant_breaks_in_one_seed_with_faults() {
    if env::var_os(IS_CHILD).is_some() {
        seeds::in_this_process(1, RunKind::Faults(10_000), None).expect("the seed passes");
        return;
    }
    // Other tests initialise statics that the nodes share, and so would change what follows from the seed.
    let child = Command::new(env::current_exe().expect("a program"))
        .args(["--exact", "simulation::no_invariant_breaks_in_one_seed_with_faults"])
        .env(IS_CHILD, "1")
        .output()
        .expect("it starts");
    let printed = String::from_utf8_lossy(&child.stdout);
    assert!(child.status.success() && printed.contains(" 1 passed"), "{printed}");
}
