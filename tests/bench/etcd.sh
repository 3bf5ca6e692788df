#!/usr/bin/env bash
# Watchword and etcd side by side, three nodes of each on this machine: logins against puts.
#
#   tests/bench/etcd.sh [PATH/TO/watchword [EARLIER/watchword…]]     otherwise target/dist/watchword
#
# All clusters run all the time, also one for each further program, and they get the load in turn. A login is a RADIUS request that
# is examined, decided through the replicated log and answered, over mutual TLS between the nodes; a put is 200 bytes through etcd's
# replicated log, without TLS. Both wait for the disk. Prints medians, and the median of the pairs' ratios.
#
# Needs Debian's etcd-server.
#
# Environment:
#   PAIRS=5
#   IN_FLIGHT="1 16 64 256"
#   REQUESTS=40000        per run; a tenth of it with one in flight
#   USERS=100000
#   ETCD_PUT=             the program of load/etcd_put.rs; otherwise it is built
#   PORTS=28440           the first of the ports on loopback: six, and nine for each program
compares=yes
source "$(dirname "$0")/lib/common.sh"
requests=${REQUESTS:-40000}
users=${USERS:-100000}
kind=hotp
nodes=3
etcd_port=${PORTS:-28440}
first_port=$((etcd_port + 6))

command -v etcd > /dev/null || fail "etcd is missing; apt-get install etcd-server"
[ -n "${ETCD_PUT:-}" ] || (cd "$root" && cargo build --quiet --package watchword --profile dist --features jemalloc --locked --example etcd_put)
etcd_put=${ETCD_PUT:-${CARGO_TARGET_DIR:-$root/target}/dist/examples/etcd_put}

source "$bench/lib/nodes.sh"

for_clients() { echo "127.0.0.1:$((etcd_port + 2 * $1 - 2))"; }
for_peers() { echo "http://127.0.0.1:$((etcd_port + 2 * $1 - 1))"; }

start_etcd() {
    local member
    for member in 1 2 3; do
        etcd --name "member$member" --data-dir "$dir/etcd$member" \
            --listen-client-urls "http://$(for_clients "$member")" --advertise-client-urls "http://$(for_clients "$member")" \
            --listen-peer-urls "$(for_peers "$member")" --initial-advertise-peer-urls "$(for_peers "$member")" \
            --initial-cluster "member1=$(for_peers 1),member2=$(for_peers 2),member3=$(for_peers 3)" --initial-cluster-state new \
            --quota-backend-bytes 8589934592 >> "$dir/etcd.log" 2>&1 &
        pids+=($!)
    done
    until "$etcd_put" 1 1 "$(for_clients 1)" > "$dir/run.json" 2>&1; do
        for member in "${pids[@]: -3}"; do kill -0 "$member" || { cat "$dir/etcd.log" >&2; exit 1; }; done
        sleep 0.2
    done
}

measure() {
    if [ "$1" = etcd ]; then
        "$etcd_put" "$in_flight" "$count" "$(for_clients 1)" "$(for_clients 2)" "$(for_clients 3)" > "$dir/run.json"
    else
        use_cluster "$1"
        load_nodes --users-file "$dir/$1.csv" --in-flight "$in_flight" --requests "$count" --warm-up 200ms
    fi
    rates
}

for name in "${names[@]}"; do
    use_cluster "$name"
    start_nodes
    add_users
    # The generator notes beside the file which passcodes are used.
    mv "$dir/users.csv" "$dir/$name.csv"
done
start_etcd
for in_flight in ${IN_FLIGHT:-1 16 64 256}; do
    count=$requests
    [ "$in_flight" -gt 1 ] || count=$((requests / 10))
    take_turns "$in_flight in flight" measure etcd "${names[@]}"
    report_rates "$in_flight in flight" "passcode only, 3 nodes, $in_flight in flight" etcd "${names[@]:1}"
done
