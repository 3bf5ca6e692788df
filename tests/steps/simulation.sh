# Whole nodes under simulated time and network, and the model. A seed that fails prints the command that repeats it.
# shellcheck shell=bash

parts_seeds() { echo regressions plain sites alone bootstrap restore; }

step_seeds() {
  if [ "$1" = regressions ]; then build_debug --bin sim; else build_long_tests --bin sim; fi
  case $1 in
    # Seeds that once found a defect, or gave two different runs. They are too few to pay for an optimised build.
    regressions)
      printf '%s\n' 'twice 2' 'twice 12' 'twice 33' 'twice 552' 'seed 1398' 'seed 1449' 'seed 1620' 'seed 5473' 'seed 5961' |
        xargs -L 1 -P "$(nproc)" bash -o pipefail -c 'target/debug/sim "$@" | tail -1' sim
      ;;
    plain) target/long-tests/sim run --count "${WATCHWORD_SIM_SEEDS:-16}" --random ;;
    sites)
      target/long-tests/sim twice 347 --sites
      target/long-tests/sim run --sites --count "${WATCHWORD_SIM_SEEDS:-40}" --random
      ;;
    alone)
      target/long-tests/sim twice 1 --alone
      target/long-tests/sim run --alone --count "${WATCHWORD_SIM_SEEDS:-100}" --random
      ;;
    bootstrap) target/long-tests/sim run --bootstrap --count "${WATCHWORD_SIM_SEEDS:-500}" --random ;;
    restore)
      target/long-tests/sim twice 1 --restore
      target/long-tests/sim run --restore --count "${WATCHWORD_SIM_SEEDS:-100}" --random
      ;;
  esac
}

# The model company lives for three years with each seed.
step_years() { run_years "${WATCHWORD_YEARS_SEEDS:-1-100}"; }

step_histories() { run_histories "${WATCHWORD_HISTORY_SEEDS:-1-10000}"; }

# run_histories SEEDS: with the build that the simulation uses, because there are many.
run_histories() {
  WATCHWORD_HISTORY_SEEDS=$1 cargo test --locked --workspace --exclude watchword-proto --profile long-tests \
    --features watchword-core/mutants --test flow many_histories -- --ignored --nocapture
}

# run_years SEEDS [OPTION…]: the options are for cargo.
run_years() {
  WATCHWORD_YEARS_SEEDS=$1 cargo test --locked --test flow "${@:2}" model_company -- --ignored --nocapture
}

# The rules of offline mode hold in every state of their model, and each of them is needed.
step_model() {
  install_debian "spin spin" "gcc gcc"
  tests/model/run
}
