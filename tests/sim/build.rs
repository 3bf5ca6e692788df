//! Exports `getrandom` and `clock_gettime` from this package's program, so that libraries that
//! look them up by name find them.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-link-arg-bins=-rdynamic");
}
