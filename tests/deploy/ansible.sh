#!/usr/bin/env bash
# Runs the example playbook over SSH against three fresh Debian 12 hosts, on a network that reaches nothing else.
#
#   tests/deploy/ansible.sh PACKAGE [NEWER_PACKAGE]
#
# It needs root, and the programs that `tests/run ansible` installs.
set -euo pipefail
script=$(realpath "$0")
package=$(realpath "${1:?usage: $0 PACKAGE [NEWER_PACKAGE]}")
newer_package=${2:+$(realpath "$2")}
cd "$(dirname "$script")/../.."
# shellcheck source=hosts.sh
source tests/deploy/hosts.sh
declare -A addresses=([node1]=192.0.2.11 [node2]=192.0.2.12 [node3]=192.0.2.13)
token_key=3132333435363738393031323334353637383930
# With characters that a shell would interpret.
radius_secret="it's a \$ecret \"$RANDOM$RANDOM\""

# What a managed host needs before Ansible can reach it. The hosts cannot reach a mirror later, so this also has the package's
# dependencies.
make_image() {
  make_fresh
  cp -a "$fresh" "$work/image"
  quietly enter_root "$work/image" sh -ec 'apt-get update; apt-get install --yes --no-install-recommends openssh-server sudo python3-apt xz-utils ca-certificates'
  ssh-keygen -q -t ed25519 -N '' -f "$work/ssh_key"
  quietly enter_root "$work/image" --bind-ro="$work/ssh_key.pub:/key" sh -ec '
    useradd --create-home --password "*" deploy
    install -D -m 644 /key /home/deploy/.ssh/authorized_keys
    echo "deploy ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/deploy'
  local host
  for host in "${!addresses[@]}"; do
    echo "${addresses[$host]} $host.example.org" >>"$work/image/etc/hosts"
    echo "$host.example.org $(cat "$work/image/etc/ssh/ssh_host_ed25519_key.pub")" >>"$work/known_hosts"
  done
}

# new_host HOST: boots it from a fresh disk.
new_host() {
  cp -a "$work/image" "$work/$1"
  echo "$1" >"$work/$1/etc/hostname"
  boot_host "$1" --network-bridge=lan --resolv-conf=off
  on_host "$1" "ip address add ${addresses[$1]}/24 dev host0; ip link set host0 up"
}

# play [OPTION…]: the output is in $work/log.
play() {
  ANSIBLE_HOME=$work/ansible ANSIBLE_PIPELINING=true ANSIBLE_NOCOLOR=true LC_ALL=C.UTF-8 \
    ANSIBLE_SSH_ARGS="-F none -o UserKnownHostsFile=$work/known_hosts -o ControlMaster=auto -o ControlPersist=10s" \
    ANSIBLE_SSH_CONTROL_PATH_DIR=/run/ansible \
    timeout 600 ansible-playbook --verbose --diff --inventory deploy/ansible/inventory.yml --user deploy --private-key "$work/ssh_key" \
    --extra-vars "@$work/variables.yml" "$@" deploy/ansible/playbook.yml </dev/null 2>&1 | tee -a "$work/all-runs"
}

changes() { grep -oP '^node.* changed=\K\d+' "$work/log" | xargs; }

# Prints each node's process id.
processes() { for host in node1 node2 node3; do on_host "$host" 'systemctl show --property MainPID --value watchword'; done | xargs; }

# sign_in HOST…: signs in with the next passcode. Like a gateway, it retransmits, and then fails over to the next host.
sign_in() {
  local host counter
  counter=$(wc -l <"$work/sign-ins")
  for host in "$@"; do
    printf 'User-Name = "jo"\nUser-Password = "correct horse,%s"\nMessage-Authenticator = 0x00\n' "$(oathtool --counter "$counter" "$token_key")" |
      radclient -r 3 -t 3 -S "$work/radius.secret" "${addresses[$host]}" auth >"$work/reply" 2>&1 || true
    ! grep -q '^Received' "$work/reply" || break
  done
  echo "$host $(grep -oP '^Received \K\S+' "$work/reply" || echo no answer)" >>"$work/sign-ins"
  grep -q '^Received Access-Accept' "$work/reply"
}

# start_sign_ins HOSTS…: signs in at each list of hosts in turn, until stop_sign_ins.
start_sign_ins() {
  local list
  first_sign_in=$(($(wc -l <"$work/sign-ins") + 1))
  touch "$work/signing-in"
  while [ -e "$work/signing-in" ]; do
    # shellcheck disable=SC2086 # a list
    for list in "$@"; do sign_in $list || true; done
    sleep 0.2
  done &
  signing_in=$!
}

# Sets `accepted` to the number of sign-ins, and fails if one has failed.
stop_sign_ins() {
  rm "$work/signing-in"
  wait "$signing_in"
  ! tail -n "+$first_sign_in" "$work/sign-ins" | grep -v Access-Accept || fail "these sign-ins failed"
  accepted=$(tail -n "+$first_sign_in" "$work/sign-ins" | grep -c Access-Accept)
}

# Prints for each node when it last stopped and started, and its name, in the order of the stops.
restarts() {
  local host
  for host in node1 node2 node3; do
    on_host "$host" "for edge in Exit Enter; do systemctl show --property Active\${edge}TimestampMonotonic --value watchword; done
      echo $host" | xargs
  done | sort -n
}

# rolling_update WHAT OPTION…: each node must restart, in any order, and none before the previous one is back.
rolling_update() {
  local host stopped started previous times
  previous=$(restarts | cut -d ' ' -f 2 | sort -n | tail -n 1)
  start_sign_ins 'node1 node2' 'node2 node3' 'node3 node1'
  quietly play "${@:2}"
  stop_sign_ins
  times=$(restarts)
  while read -r stopped started host; do
    ((previous < stopped && stopped < started)) || fail "$host did not restart on its own: $times"
    previous=$started
  done <<<"$times"
  echo "$1 restarts the nodes one at a time: $accepted of $accepted sign-ins accepted meanwhile"
}

if [ -z "${ANSIBLE_TEST_FOLDER:-}" ]; then
  work=$(mktemp -d "$PWD/target/ansible-test.XXXXXX")
  trap finish EXIT
  make_image
  # The end of the first process ends all others in these namespaces.
  ANSIBLE_TEST_FOLDER=$work timeout --foreground --signal KILL 1500 \
    unshare --net --mount --pid --kill-child --mount-proc "$script" "$package" "$newer_package"
  exit
fi

work=$ANSIBLE_TEST_FOLDER
trap finish EXIT
mount -t tmpfs tmpfs /run
mount --bind "$work/image/etc/hosts" /etc/hosts
ip link set lo up
# Without an address of its own, a bridge changes it when a host leaves.
ip link add lan address 02:00:00:00:00:01 up type bridge
ip address add 192.0.2.1/24 dev lan

bootstrap_secret=$(openssl rand -hex 32)
recovery_key=$(openssl rand -hex 32)
printf '%s\n' "$radius_secret" >"$work/radius.secret"
touch "$work/sign-ins"
cat >"$work/cluster.toml" <<'TOML'
[applications.vpn.protocol.radius]
addresses = ["192.0.2.0/24"]
secret = { env = "VPN_SECRET" }
TOML
cat >"$work/variables.yml" <<YAML
watchword_package: $package
watchword_bootstrap_secret: "$bootstrap_secret"
watchword_recovery_key: "$recovery_key"
watchword_cluster_config: $work/cluster.toml
watchword_cluster_config_env:
  VPN_SECRET: >-
    $radius_secret
watchword_ready_retries: 30
YAML
for host in node1 node2 node3; do new_host "$host"; done

quietly play --check
! on_host node1 'command -v watchword' || fail "check mode installed the package"
quietly play
on_host node1 "echo 'correct horse' | watchword user add jo --password
  watchword method add jo hotp --key $(printf 12345678901234567890 | base32)" >/dev/null 2>&1
for host in node1 node2 node3; do sign_in "$host" || fail "$host: $(cat "$work/reply")"; done
echo "run 1: $(ansible --version </dev/null 2>&1 | sed -n 1p) takes three fresh hosts from the package to an Access-Accept at each"

before=$(processes)
quietly play
[ "$(changes)" = '0 0 0' ] && [ "$(processes)" = "$before" ] || fail "the second run changed something: $(cat "$work/log")"
echo "run 2: changed=0 on all three hosts"

# node1 has founded the cluster, and Ansible applies the cluster configuration there.
start_sign_ins node2 node3
kill -KILL "$(init_pid node1)"
shut_down node1 2>/dev/null
rm -rf --one-file-system "${work:?}/node1"
new_host node1
ip neighbour flush dev lan
quietly play
stop_sign_ins
[[ $(changes) == [1-9]*' 0 0' && $(processes) == *" ${before#* }" ]] || fail "the third run changed other hosts: $(cat "$work/log")"
sign_in node1 || fail "node1: $(cat "$work/reply")"
on_host node1 'timeout 60 sh -c "until watchword status | grep -q \"fault tolerance.*1\"; do sleep 1; done"' || fail "node1 does not vote"
echo "run 3: heals node1 after its disk was wiped: $accepted of $accepted sign-ins at the others accepted meanwhile"

before=$(processes)
sed -i 's,192.0.2.0/24,192.0.2.0/25,' "$work/cluster.toml"
quietly play --check
[ "$(changes)" = '1 0 0' ] || fail "check mode misses the drift: $(cat "$work/log")"
on_host node1 'watchword application show vpn' | grep -F 192.0.2.0/24 >/dev/null || fail "check mode changed the cluster"
quietly play
[ "$(changes)" = '1 0 0' ] || fail "the cluster configuration was not applied once: $(cat "$work/log")"
echo "a changed cluster configuration is reported in check mode, and then applied once"

! play --extra-vars '{"watchword_config": {"log": {"levle": "info"}}}' >"$work/log" || fail "a misspelt key was accepted"
grep -q 'unknown.*levle' "$work/log" && [ "$(grep -c '^fatal.*This node was not updated' "$work/log")" = 2 ] &&
  [ "$(processes)" = "$before" ] || fail "a misspelt key did not stop the run: $(cat "$work/log")"
echo "a misspelt key stops the run at the first node, and restarts none"

echo 'watchword_config: {log: {format: json}, radius: {in_flight_max: 1000}, ldap: {}}' >>"$work/variables.yml"
rolling_update 'a changed file'
if [ -n "$newer_package" ]; then
  rolling_update 'a new package' --extra-vars "watchword_package=$newer_package"
  [ "$(on_host node3 'dpkg-query --show watchword')" = "$(dpkg-deb --show "$newer_package")" ] || fail "node3 has the old package"
fi

before=$(processes)
on_host node3 'systemctl stop watchword'
! play --limit node1.example.org --extra-vars "watchword_package=${newer_package:-$package}" \
  --extra-vars '{"watchword_config": {}, "watchword_ready_retries": 3}' >"$work/log" &&
  grep -q 'RETRYING.*tolerates the loss' "$work/log" && [[ $(processes) == "${before% *} 0" ]] ||
  fail "a node restarted while another was down: $(cat "$work/log")"
echo "no node restarts while another is down"

for host in node1 node2 node3; do on_host "$host" 'systemctl stop watchword; rm -r /var/lib/watchword/data'; done
for host in node1 node2 node3; do on_host "$host" 'systemctl start --no-block watchword'; done
for host in node1 node2 node3; do
  on_host "$host" 'timeout 60 sh -c "until journalctl --unit watchword | grep -q \"join_only is set\"; do sleep 1; done"' ||
    fail "$host may create a new cluster"
done
echo "hosts with empty volumes create no new cluster"

for host in node1 node2 node3; do on_host "$host" 'systemctl stop watchword'; done
quietly on_host node2 'rm /etc/watchword/data.key
  watchword restore /var/backups/watchword --lost-nodes all --stopped-at now --passphrase-file /dev/stdin' < <(echo "$recovery_key")
quietly play --extra-vars "watchword_package=${newer_package:-$package}"
for host in node1 node2 node3; do quietly on_host "$host" 'watchword user show jo'; done
echo "one host restores with the recovery key from the vault, and the playbook joins the others"

for host in node1 node2 node3; do on_host "$host" 'journalctl --no-pager --all'; done >>"$work/all-runs"
! grep -F -e "$bootstrap_secret" -e "$recovery_key" -e "${radius_secret##* }" -e "\$ecret" "$work/all-runs" || fail "a secret is in the logs"
echo "neither Ansible's output nor the hosts' logs contain a secret"
