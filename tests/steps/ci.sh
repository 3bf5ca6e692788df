# What only CI needs: a quick start, and samples of the tests with real peers. These use the debug program.
# shellcheck shell=bash

# The tests of the step `peers` are divided into this many shares, each of about a minute.
share_count=20

# Builds and installs at the same time, so that nothing else runs beside the steps with real nodes.
step_prepare() {
  local installer status=0
  install_for_ci &
  installer=$!
  { cargo test --locked --no-run && build_debug --bin jepsen --test it; } || status=$?
  # Also after a failed build: an interrupted dpkg would leave the system half configured.
  wait "$installer" || status=$?
  return "$status"
}

install_for_ci() {
  # All at once, because each call of apt reads its lists and runs its triggers again.
  # shellcheck disable=SC2154 # peers.sh and jepsen.sh have the lists
  install_debian "${front_peers[@]}" "${peers[@]}" "${lab_tools[@]}"
  install_peers
  install_linters
  install_nextest
}

# One real peer for each front, and the data of each release. tests/nextest.toml names the tests.
step_fronts() {
  install_front_peers
  nextest run --test it --no-fail-fast --profile fronts --run-ignored all
}

# A share of the other tests of the step `peers`. The commit chooses it, so that all get their turn.
step_share() {
  local share
  share=$(chosen_share)
  echo "share $share of $share_count; to repeat it: WATCHWORD_SHARE=$share tests/run share"
  install_peers
  # shellcheck disable=SC2154 # integration.sh has the filter
  nextest run --test it --no-fail-fast --profile fronts --ignore-default-filter -E "$other_tests and not default()" \
    --partition "hash:$share/$share_count"
}

# Prints a number from 1 to `share_count`. Without Git, the files take the place of the commit.
chosen_share() {
  local hash
  hash=$(git rev-parse --verify --quiet HEAD 2>/dev/null) || hash=$(tree_listing | sha256sum)
  echo "${WATCHWORD_SHARE:-$((16#${hash:0:8} % share_count + 1))}"
}
