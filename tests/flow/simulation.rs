//! One seed of the simulation. `tests/run sim` and `tests/run seeds` have many more.

use watchword_sim::seeds::{self, RunKind};

#[test]
fn no_invariant_breaks_in_one_seed_with_faults() {
    seeds::in_this_process(1, RunKind::Faults(10_000), None).expect("the seed passes");
}
