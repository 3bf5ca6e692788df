# Fuzzes each target in fuzz/fuzz_targets. Stable Rust has no sanitizers, and libFuzzer needs one to see each
# allocation. So only the memory of the whole process is limited.
# shellcheck shell=bash

fuzz_targets_per_part=7

fuzz_targets() { basename --suffix .rs fuzz/fuzz_targets/*.rs; }

parts_fuzz() { echo build "$(seq $((($(fuzz_targets | wc -l) - 1) / fuzz_targets_per_part + 1)))"; }

step_fuzz() {
  local target
  install_debian "g++ g++"
  cargo fuzz --version >/dev/null 2>&1 || install_cargo cargo-fuzz@0.13.2
  # cargo-fuzz has no --locked, and would rewrite an outdated fuzz/Cargo.lock.
  cargo fetch --locked --manifest-path fuzz/Cargo.toml
  if [ "$1" = build ]; then
    # One target needs all libraries. The parts link their own targets.
    cargo fuzz build --sanitizer none "$(fuzz_targets | sed -n 1p)"
    return
  fi
  for target in $(fuzz_targets | sed -n "$((($1 - 1) * fuzz_targets_per_part + 1)),$(($1 * fuzz_targets_per_part))p"); do
    mkdir -p "target/fuzz-found/$target"
    cargo fuzz run --sanitizer none "$target" "target/fuzz-found/$target" "fuzz/corpus/$target" -- \
      -max_total_time="${WATCHWORD_FUZZ_SECONDS:-60}"
  done
}
