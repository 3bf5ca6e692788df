#!/usr/bin/env bash
# The memory of a witness beside two full nodes: while users are imported, during logins, and while
# it leads to hand on what the second node has missed.
#
#   tests/bench/witness.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# "Peak" is the most that the process has had in memory since the line before (VmHWM), with the
# pages of the program's own file. "Own" is what it has allocated itself at the end (RssAnon).
#
# Environment:
#   USERS=1000000
#   REQUESTS=100000       logins
#   PORTS=28540           the first of nine ports on loopback
source "$(dirname "$0")/lib/common.sh"

users=${USERS:-1000000}
requests=${REQUESTS:-100000}
first_port=${PORTS:-28540}
kind=hotp
nodes=2

source "$bench/lib/nodes.sh"

report() {
    awk -v when="$1" '/^VmHWM/ { peak = $2 } /^RssAnon/ { own = $2 }
        END { printf "%-50s peak %4.0f MB, own %4.0f MB\n", when, peak * 1.024e-3, own * 1.024e-3 }' "/proc/${pids[3]}/status"
    echo 5 > "/proc/${pids[3]}/clear_refs"
}

start_nodes
configure 3
sed -i '/^\[radius\]/,/^$/d' "$dir/3/watchword.toml"
run 3 join "127.0.0.1:$(peer_port 1)" --witness --token "$(on 1 token create --witness | head -n 1)"
until_ready 1 3
report "no users"

# From here on, only the first node and the witness get the entries.
stop 2
add_users
report "$users users imported"
(nodes=1 log_in "$dir/run.json" --users-file "$dir/users.csv" --in-flight 256 --requests "$requests")
report "$requests logins"

crash 1
begun=$SECONDS
serve 2
until_ready 2 3
report "the second node has all of it, after $((SECONDS - begun)) s"
