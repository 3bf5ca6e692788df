#!/usr/bin/env bash
# One durable node with many users, logins over RADIUS, and people in the portal: how long its pages take, and what they cost the
# logins. Each pair is a run without and one with the pages.
#
#   tests/bench/web/portal.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# It needs node.
#
# Environment:
#   USERS=1000000
#   PEOPLE=1000           who are signed in
#   PAGES=20              a second
#   IN_FLIGHT=16          logins at once
#   PAIRS=5
#   SECONDS_EACH=10
#   PORTS=28590           the first of four ports on loopback
source "$(dirname "$0")/../lib/common.sh"
users=${USERS:-1000000}
people=${PEOPLE:-1000}
pairs=${PAIRS:-5}
seconds=${SECONDS_EACH:-10}
kind=hotp
nodes=1
first_port=${PORTS:-28590}

source "$bench/lib/nodes.sh"

with_https
start_nodes
add_users
tail -n 1 "$dir/import.log"

# The browsers are elsewhere, so they take nothing from the node.
coproc pages { exec nice -n 19 node "$bench/load/portal.js" "https://127.0.0.1:$(https_port 1)" "$dir/server.pem" "$dir/users.csv" "$people" "${PAGES:-20}"; }
pids+=("$pages_PID")
read -r said <&"${pages[0]}"
[ "$said" = ready ]

# Each run has users of its own, because a passcode counts once.
each=$(((users - people) / (2 * pairs)))
measure() {
    local file=$dir/run$1.csv
    { head -n 1 "$dir/users.csv"; sed -n "$((people + 2 + $1 * each)),$((people + 1 + ($1 + 1) * each))p" "$dir/users.csv"; } > "$file"
    (log_in "$dir/run.json" --users-file "$file" --in-flight "${IN_FLIGHT:-16}" --seconds "$seconds")
}
report() { printf '%-8s %s logins a second, p99 %s µs\n' "$1" "$(field per_second)" "$(field p99)"; }
for pair in $(seq 0 "$((pairs - 1))"); do
    measure "$((2 * pair))"
    report without
    echo "$seconds" >&"${pages[1]}"
    measure "$((2 * pair + 1))"
    report with
    read -r said <&"${pages[0]}"
    echo "         $said"
done
