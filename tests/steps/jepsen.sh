# Real processes on hosts of their own, while a nemesis breaks things: the suites in jepsen/suites.
# shellcheck shell=bash

# CI has no time for the optimised build. Without it, one run keeps two cores busy.
step_jepsen() {
  require_lab
  build_programs
  run_jepsen target/debug "${WATCHWORD_JEPSEN_SUITE:-change}" 1
}

# jepsen uses none of our crates, so only a change to jepsen/ can break these.
step_jepsen_unit() { cargo test --locked --package watchword-jepsen --lib --bins; }

parts_smoke() { echo lab runs; }

step_smoke() {
  case $1 in
    lab)
      require_lab
      nextest --workspace --exclude watchword-proto --test lab --ignore-default-filter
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

run_suite() {
  require_lab
  step_optimised_build
  run_jepsen target/long-tests "$1" 2
}

# run_jepsen FOLDER SUITE JOBS: with the programs in that folder, and so many runs at a time.
run_jepsen() { as_root "$1/jepsen" run "$2" --jobs "$3" --watchword "$PWD/$1/watchword"; }

# Installs the laboratory's tools. Ends the step as left out if this machine cannot have a laboratory.
# A step that was asked for by name continues, so that its failure shows what is missing.
require_lab() {
  if [ -n "${TESTS_RUN_BY_NAME:-}" ] || [ "$(id -u)" -eq 0 ] || sudo -n true 2>/dev/null; then
    install_debian "iproute2 ip" "iputils-ping ping" "e2fsprogs /usr/sbin/mkfs.ext4" "strace strace" "openssl openssl" "curl curl" \
      "slapd /usr/sbin/slapd" "libfaketime /usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1"
    if [ -n "${TESTS_RUN_BY_NAME:-}" ] || has_lab_devices; then return 0; fi
  fi
  echo "LEFT OUT: no root, namespaces, /dev/net/tun or loop devices here; run this step by name to see what is missing"
  exit 0
}

has_lab_devices() {
  [ -c /dev/net/tun ] && as_root losetup --find >/dev/null 2>&1 &&
    as_root unshare --net --mount --pid --fork ip tuntap add dev probe mode tap >/dev/null 2>&1
}
