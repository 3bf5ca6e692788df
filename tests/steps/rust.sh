# The steps that need only Rust, and the builds that other steps share.
# shellcheck shell=bash

step_test() { cargo test --locked --no-fail-fast; }

all_tests=(--features 'watchword-cluster/all-tests,watchword-flow/all-tests,watchword-keys/all-tests')

# The tests that the feature `all-tests` adds to those of `cargo test`.
step_all_tests() {
  install_debian "openssl openssl"
  nextest "${all_tests[@]}" --lib --test replica --test flow --no-fail-fast --ignore-default-filter \
    -E 'test(/(^|::)slow(_users)?::/) or package(watchword-keys)'
}

step_fmt() { cargo fmt --all --check; }

step_clippy() {
  local clippy=(cargo clippy --workspace --exclude watchword-proto --locked "${all_tests[@]}")
  "${clippy[@]}" --all-targets -- -D warnings
  # --all-targets leaves out the targets with `test = false`, even if they are named beside it.
  "${clippy[@]}" --test it --test power_cut --test lab -- -D warnings
}

step_doc() { RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --locked --document-private-items; }

# The code in proto/generated is that of the protocol. Its generator is twenty more packages to build.
step_proto() {
  cargo clippy --package watchword-proto --all-targets --locked -- -D warnings
  cargo test --package watchword-proto --locked
}

# Licences, sources, one cryptography provider, named exceptions: see tests/tidy/supply_chain.
step_supply_chain() { cargo test --locked --test tidy supply_chain; }

# The server, sim and jepsen.
build_programs() { cargo build --workspace --bins --locked "$@"; }

# The gate's long steps share one optimised build, in target/long-tests. Its mutants do nothing until WATCHWORD_MUTANT names one.
step_optimised_build() { build_programs --profile long-tests --features watchword-core/mutants; }

optimised_nextest() { nextest --cargo-profile long-tests --features watchword-core/mutants "$@"; }

# It selects no packages, so that it shares its build with `cargo test`.
nextest() {
  install_nextest
  cargo nextest run --config-file tests/nextest.toml --locked "$@"
}
