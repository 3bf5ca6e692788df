#!/usr/bin/env bash
# One node under three times the load that it can take, from clients that retransmit.
#
#   tests/bench/overload.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# Each round measures the node's peak with 256 sign-ins in flight. Then sign-ins start at three times that rate; each is sent three
# times, a second apart, and a later answer does not count. Then runs of one second follow until one reaches 0.8 of the peak. The
# generator has the first core to itself, so that its work does not slow the node down.
#
# Environment:
#   CASES="passcode directory"   as in compare.sh and in directory.sh
#   ROUNDS=5
#   SECONDS_EACH=5               how long the overload is measured, after 3 s in which the retransmissions build up
#   USERS=400000                 must exceed the sign-ins that start in 3.5 s; the directory has a quarter
#   PORTS=28920                  the first of four ports on loopback
# shellcheck disable=SC2034 # the libraries read them
# shellcheck source=tests/bench/lib/common.sh
source "$(dirname "$0")/lib/common.sh"
nodes=1
server=ldaps://127.0.0.1:${PORTS:-28920}
first_port=$((${PORTS:-28920} + 1))

# shellcheck source=tests/bench/lib/nodes.sh
source "$bench/lib/nodes.sh"
# shellcheck source=tests/bench/lib/slapd.sh
source "$bench/lib/slapd.sh"

[ "$(nproc)" -gt 1 ] || fail "it needs two cores"
taskset --pid --cpu-list "1-$(($(nproc) - 1))" $$ > /dev/null
# The generator opens a socket for every 128 sign-ins that wait.
ulimit -n "$(ulimit -Hn)"

# load FILE ARGUMENT…
load() {
    taskset --cpu-list 0 "$watchword" bench radius --server "127.0.0.1:$(radius_port 1)" --secret-file "$dir/secret" --format json \
        --users-file "$dir/$1.csv" "${password[@]}" "${@:2}" > "$dir/run.json" 2> "$dir/run.log" || fail "$(cat "$dir/run.log")"
}

calculate() { awk "BEGIN { print $1 }"; }

# Prints the peak, the load and the answers as shares of it, their p99 in ms, the memory in MiB, and the seconds until it has recovered.
measure() {
    local peak rate p99 figures ended
    load usual --in-flight 256 --seconds 3
    peak=$(field per_second)
    rate=$(calculate "int(3 * $peak)")
    echo 5 > "/proc/${pids[1]}/clear_refs"
    load flood --rate "$rate" --in-flight "$((rate * 7 / 2))" --warm-up 3s --seconds "${SECONDS_EACH:-5}"
    # The generator has waited a second for its last request.
    ended=$(calculate "$SECONDS - 1")
    # Without answers there is no p99.
    p99=$(field p99)
    figures="$peak $(calculate "$(field logins) / $(field seconds) / $peak, $(field per_second) / $peak, ${p99:-0} / 1000")"
    figures+=" $(awk '/^VmHWM/ { print $2 / 1024 }' "/proc/${pids[1]}/status")"
    until load usual --in-flight 256 --seconds 1 --warm-up 0s && [ "$(calculate "($(field per_second) >= 0.8 * $peak)")" = 1 ]; do
        ((SECONDS - ended < 60)) || fail "the node has not recovered within a minute"
    done
    echo "$figures $((SECONDS - ended))"
}

for case in ${CASES:-passcode directory}; do
    users=${USERS:-400000} password=()
    [ "$case" = passcode ] || users=$((users / 4))
    "$watchword" bench users --count "$users" --kind hotp > "$dir/flood.csv"
    "$watchword" bench users --count 5000 --kind hotp --prefix usual --seed 2 > "$dir/usual.csv"
    tail -n +2 "$dir/usual.csv" | cat "$dir/flood.csv" - > "$dir/users.csv"
    start_nodes
    import_users "$dir/users.csv"
    add_client
    case $case in
    passcode) ;;
    directory)
        password=(--password 'correct horse')
        make_certificate
        start_company "$server" "$dir/users.csv"
        join_company "$server"
        ;;
    *) fail "no case $case" ;;
    esac
    for round in $(seq "${ROUNDS:-5}"); do
        measure >> "$dir/$case"
        echo "$case, round $round: $(tail -n 1 "$dir/$case")" >&2
    done
    stop "${!pids[@]}"
    rm -r "${dir:?}/1" "$dir"/*.counters
done

printf '%-10s %10s %6s %9s %8s %6s %12s\n' CASE 'PEAK /s' LOAD ANSWERED 'P99 ms' MiB 'RECOVERED s'
for case in ${CASES:-passcode directory}; do
    mapfile -t medians < <(for column in {1..6}; do median "$column" "$dir/$case"; done)
    printf '%-10s %10.0f %6.2f %9.2f %8.0f %6.0f %12.0f\n' "$case" "${medians[@]}"
done
