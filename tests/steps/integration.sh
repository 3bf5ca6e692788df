# Real nodes with other programs: the test target `it`, and the clients of the REST API.
# shellcheck shell=bash

# The tests of tests/it that the step `upgrade` runs.
released_data_tests='test(/^released::/)'
upgrade_tests='test(while_nodes_are_upgraded)'
other_tests="not $released_data_tests and not $upgrade_tests"

# Slow tests wait for real time, need a proxy or a Windows domain, or repeat a journey in another browser.
# Each line has a part and its top-level modules. The part `other` has all modules that are not named here.
slow_subjects() {
  cat <<'SUBJECTS'
portal portal
console console
directory directory
web web
adfs adfs
network balancer|eap|gateways|ldap|logon|moving_in
SUBJECTS
}

parts_slow() { echo "$(slow_subjects | cut -d ' ' -f 1)" other; }

# select_tests COMMAND NAME [OPTION…]: has nextest run or list a part of tests/it. The step `selection` checks these parts.
select_tests() {
  local ignored=only filter
  case $2 in
    peers)
      ignored=default
      filter=$other_tests
      ;;
    upgrade-data)
      ignored=all
      filter=$released_data_tests
      ;;
    upgrade)
      ignored=all
      filter=$upgrade_tests
      ;;
    slow-other) filter="$other_tests and not test(/^($(slow_subjects | cut -d ' ' -f 2 | paste -sd '|'))::/)" ;;
    slow-*) filter="$other_tests and test(/^($(slow_subjects | sed -n "s/^${2#slow-} //p"))::/)" ;;
  esac
  nextest "$1" --test it --run-ignored "$ignored" -E "$filter" "${@:3}"
}

step_peers() {
  install_peers
  run_peer_tests peers
}

step_slow() {
  install_slow_peers
  run_peer_tests "slow-$1"
}

step_slow_install() { install_slow_peers; }

# run_peer_tests NAME [OPTION…]: with the packaged program.
run_peer_tests() {
  build_packaged_program
  WATCHWORD_PROGRAM=$(packaged_program) select_tests run "$@" --no-fail-fast
  print_slowest_tests
  # Those tests pass, and nextest hides what they say.
  if [ ! -c /dev/net/tun ] || ! unshare --net --mount --pid --fork --mount-proc true 2>/dev/null; then
    echo "LEFT OUT: the tests that need root, namespaces or /dev/net/tun"
  fi
}

print_slowest_tests() {
  local times=target/nextest/default/times.xml
  [ -f "$times" ] || return 0
  echo "the slowest tests, in seconds:"
  grep -oP '<testcase \K[^>]*' "$times" |
    sed -E 's/^ *name="([^"]*)".* time="([^"]*)".*/\2 \1/' | sort -rn | sed -n "1,10s/^/  /p"
}

# Each Rust test belongs to exactly one step.
step_selection() {
  local name listing=(--message-format oneline) all_tests selected_tests
  # `cargo test` and the step `test-slow` divide all other targets between them.
  install_debian "jq jq"
  diff <(targets_outside_cargo_test) - <<'TARGETS' || { echo 'no step runs a target marked <, and one marked > is gone' >&2; return 1; }
watchword it
watchword-cluster power_cut
watchword-jepsen jepsen
watchword-jepsen lab
watchword-jepsen watchword_jepsen
watchword-proto generated
TARGETS
  all_tests=$(nextest list --test it --run-ignored all "${listing[@]}" | sort)
  selected_tests=$(for name in peers upgrade-data upgrade $(expand slow); do select_tests list "$name" "${listing[@]}"; done | sort)
  diff <(echo "$all_tests") <(echo "$selected_tests") || { echo 'no step runs a test marked <, and two run one marked >' >&2; return 1; }
  echo "each of the $(wc -l <<<"$all_tests") tests of tests/it is in exactly one step"
}

# Prints the package and the name of each target that can have tests, and that `cargo test` leaves out.
targets_outside_cargo_test() {
  cargo metadata --no-deps --format-version 1 --locked | jq --raw-output '
    .workspace_default_members as $defaults | .packages[] | . as $package | .targets[]
    | select(.test or .kind == ["test"])
    | select((.test and ($package.id | IN($defaults[]))) | not)
    | "\($package.name) \(.name)"' | LC_ALL=C sort
}

parts_api() { echo clients contract; }

# The REST API: programs in five languages use it, and random requests show that its document tells the truth.
step_api() {
  local tool=target/peers/schemathesis dir
  install_debian "openssl openssl" "iproute2 ip" "curl curl" "oathtool oathtool"
  build_packaged_program
  if [ "$1" = contract ]; then
    install_pip "$tool" schemathesis==4.32.5
    PYTHONPATH=$PWD/$tool PATH=$PWD/$tool/bin:$PATH tests/contract.sh "$(packaged_program)"
    return
  fi
  dir=$(mktemp -d)
  # If the clients fail, the runner ends this node.
  tests/clients/node "$(packaged_program)" "$dir"
  # shellcheck source=/dev/null # the node has written it
  (source "$dir/environment" && tests/clients/run)
  kill "$(cat "$dir/pid")"
  rm -r "$dir"
}

# Pictures of each page of the portal, the app and the console, and of each email, in target/pictures: narrow and wide, light and dark.
step_pictures() {
  local name program=(target/debug/watchword chromium)
  local -x NODE_PATH=target/peers/node/node_modules
  install_slow_peers
  build_debug --bin watchword
  rm -rf target/pictures
  for name in portal console adfs; do
    node "tests/it/$name/journeys.js" "${program[@]}" "target/pictures/$name"
  done
  for name in own_methods mistakes forms passwords passkeys quick_sign_in mails app-keys; do
    node "tests/it/portal/$name.js" "${program[@]}" "target/pictures/$name"
  done
  node tests/it/console/sites.js "${program[@]}" target/pictures/sites
  as_root env "NODE_PATH=$NODE_PATH" node tests/it/web/applications/journey.js "${program[@]}" target/pictures/web
  tests/it/harness/domain/run try node tests/it/console/sync/journeys.js "${program[@]}" target/pictures/sync
  WATCHWORD_PICTURES=$PWD/target/pictures/newcomer nextest run --test it --run-ignored all -E 'test(portal::newcomer::)'
}
