# The steps that need only Rust, and the builds that other steps share.
# shellcheck shell=bash

step_test() { cargo test --locked --no-fail-fast; }

# The tests that `cargo test` ignores as slow. Without --tests, it would also run the examples in comments that are marked `ignore`.
step_test_slow() {
  install_debian "openssl openssl" "bsdutils script"
  cargo test --locked --no-fail-fast --tests -- --ignored
}

step_fmt() { cargo fmt --all --check; }

# With the dependencies of its generator, `proto` would change the features of others, which would then be built again.
workspace=(--workspace --exclude watchword-proto --locked)

step_clippy() {
  cargo clippy "${workspace[@]}" --all-targets -- -D warnings
  # --all-targets leaves out the targets with `test = false`, even if they are named beside it. This checks nothing twice.
  cargo clippy "${workspace[@]}" --test it --test power_cut -- -D warnings
}

step_doc() { RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --locked --document-private-items; }

# The code in proto/generated is that of the protocol. Its generator is twenty more packages to build.
step_proto() {
  cargo clippy --package watchword-proto --all-targets --locked -- -D warnings
  cargo test --package watchword-proto --locked -- --include-ignored
}

# Licences, sources, one cryptography provider: see tests/tidy/supply_chain.
step_supply_chain() { cargo test --locked --test tidy supply_chain; }

# build_debug OPTION…: builds these targets with the libraries of `cargo test`.
build_debug() { cargo build "${workspace[@]}" "$@"; }

# Builds the program for packages, unless WATCHWORD_PACKAGED names one. It is the gate's only optimised build.
build_packaged_program() {
  if [ -n "${WATCHWORD_PACKAGED:-}" ]; then
    echo "the program under test is WATCHWORD_PACKAGED:"
    packaged_program
    return
  fi
  # jemalloc is built by make.
  install_debian "make make"
  cargo build --package watchword --profile dist --features jemalloc --locked
}

packaged_program() { realpath --canonicalize-existing "${WATCHWORD_PACKAGED:-target/dist/watchword}"; }

# For random seeds and controls, in target/long-tests. Its mutants do nothing until WATCHWORD_MUTANT names one.
step_optimised_build() { build_long_tests --bins; }

build_long_tests() { cargo build "${workspace[@]}" --profile long-tests --features watchword-core/mutants "$@"; }

# nextest COMMAND OPTION…: if they name no packages, it shares its build with `cargo test`.
nextest() {
  install_nextest >&2
  cargo nextest "$1" --config-file tests/nextest.toml --locked "${@:2}"
}
