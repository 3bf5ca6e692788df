# Real processes on hosts of their own, while a nemesis breaks things: the suites in jepsen/suites.
# shellcheck shell=bash

lab_tools=("iproute2 ip" "iputils-ping ping" "e2fsprogs /usr/sbin/mkfs.ext4" "strace strace" "openssl openssl" "curl curl"
  "slapd /usr/sbin/slapd" "libfaketime /usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1")

random_runs_per_part=10

# CI has no time for the optimised build. Without it, one run keeps two cores busy.
# The commit chooses one run of the suite. A step that was asked for by name makes all of them.
step_jepsen() {
  local runs options=()
  require_lab
  build_debug --bin watchword --bin jepsen
  if [ -z "${TESTS_RUN_BY_NAME:-}${WATCHWORD_JEPSEN_SUITE:-}" ]; then
    mapfile -t runs < <(grep -oP '^name = "\K[^"]+' jepsen/suites/change.toml)
    options=(--only "${runs[$(chosen_share) % ${#runs[@]}]}")
  fi
  as_root target/debug/jepsen run "${WATCHWORD_JEPSEN_SUITE:-change}" "${options[@]}" --watchword "$PWD/target/debug/watchword"
}

step_jepsen_unit() { cargo test --locked --package watchword-jepsen --lib --bins -- --include-ignored; }

parts_smoke() { echo lab runs; }

step_smoke() {
  case $1 in
    lab)
      require_lab
      nextest run --package watchword-jepsen --test lab --run-ignored all
      ;;
    runs) run_suite smoke ;;
  esac
}

# Nodes that are up to 600 ms apart, with the default configuration: no sign-in fails while a majority is connected.
step_distance() { run_suite distance; }

# Two sites and a witness, each lost and cut off in turn: sign-ins continue, and nothing is lost.
step_sites() { run_suite sites; }

# A branch in offline mode is cut off in eight ways: of 100,000 racing tries none is accepted twice.
step_alone() { run_suite alone; }

# Every kind of fault, several at a time.
step_all_faults() { run_suite release; }

# Power cuts of one node and of all, under load.
step_jepsen_power() { run_suite power; }

# Twenty restores after a power cut of all nodes, a share that hangs, a data directory that is put back, and a rehearsal.
step_jepsen_restore() { run_suite restore; }

parts_random_faults() { seq $(((${WATCHWORD_JEPSEN_RUNS:-40} - 1) / random_runs_per_part + 1)); }

# Each part draws a new seed, from which it draws the workloads and faults of its runs.
step_random_faults() { run_jepsen soak --runs "$random_runs_per_part"; }

run_suite() { run_jepsen run "$1"; }

# run_jepsen ARGUMENT…: with the packaged program, and two runs at a time.
run_jepsen() {
  require_lab
  build_packaged_program
  build_debug --bin jepsen
  as_root target/debug/jepsen "$@" --jobs 2 --watchword "$(packaged_program)"
}

# Installs the laboratory's tools. Ends the step as left out if this machine cannot have a laboratory.
# A step that was asked for by name continues, so that its failure shows what is missing.
require_lab() {
  if [ -n "${TESTS_RUN_BY_NAME:-}" ] || [ "$(id -u)" -eq 0 ] || sudo -n true 2>/dev/null; then
    install_debian "${lab_tools[@]}"
    if [ -n "${TESTS_RUN_BY_NAME:-}" ] || has_lab_devices; then return 0; fi
  fi
  echo "LEFT OUT: no root, namespaces, /dev/net/tun or loop devices here; run this step by name to see what is missing"
  exit 0
}

has_lab_devices() {
  [ -c /dev/net/tun ] && as_root losetup --find >/dev/null 2>&1 &&
    as_root unshare --net --mount --pid --fork ip tuntap add dev probe mode tap >/dev/null 2>&1
}
