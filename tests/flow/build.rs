//! Exports the simulation's `getrandom` and `clock_gettime` from the tests, so that libraries that
//! look them up by name find them.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-link-arg-tests=-rdynamic");
}
