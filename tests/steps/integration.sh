# Real nodes with other programs: the test target `it`, and the clients of the REST API.
# shellcheck shell=bash

# One real peer for each front. tests/nextest.toml names the tests.
step_fronts() {
  install_front_peers
  nextest --test it --no-fail-fast --profile fronts
}

step_peers() {
  install_peers
  run_peer_tests
}

# Tests that wait for real time, need a proxy or a Windows domain, or repeat a journey in another browser:
# those in modules called `slow`. Each line has a part and its top-level modules. The part `other` has all
# modules that are not named here, so each test runs exactly once.
slow_subjects() {
  cat <<'SUBJECTS'
portal portal
console console
directory directory
web web
adfs adfs
network balancer|eap|ldap|logon|moving_in
SUBJECTS
}

parts_slow() { echo install "$(slow_subjects | cut -d ' ' -f 1)" other; }

step_slow() {
  local subject
  install_slow_peers
  case $1 in
    install) return ;;
    other) subject="not test(/^($(slow_subjects | cut -d ' ' -f 2 | paste -sd '|'))::/)" ;;
    *) subject="test(/^($(slow_subjects | sed -n "s/^$1 //p"))::/)" ;;
  esac
  run_peer_tests --ignore-default-filter -E "test(/(^|::)slow::/) and $subject"
}

run_peer_tests() {
  optimised_nextest --test it --no-fail-fast "$@"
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

# The REST API: its document tells the truth, and programs in five languages use it.
step_api() {
  local tool=target/peers/schemathesis dir
  install_debian "openssl openssl" "iproute2 ip" "curl curl" "oathtool oathtool"
  install_pip "$tool" schemathesis==4.32.5
  step_optimised_build
  PYTHONPATH=$PWD/$tool PATH=$PWD/$tool/bin:$PATH tests/contract.sh target/long-tests/watchword
  dir=$(mktemp -d)
  # If the clients fail, the runner ends this node.
  tests/clients/node target/long-tests/watchword "$dir"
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
  build_programs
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
  WATCHWORD_PICTURES=$PWD/target/pictures/newcomer nextest --test it --ignore-default-filter -E 'test(portal::newcomer::)'
}
