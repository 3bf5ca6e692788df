#!/usr/bin/env bash
# Three durable nodes with many users and logins: how long the pages of the console take, also while the leader is killed.
#
#   tests/bench/console.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# The logins are real ones, so all are from the last hour. For pages about the last day that is harder than logins of 90 days.
# The users are in 20 groups, and the help desk is for one. It needs node.
#
# Environment:
#   USERS=1000000
#   LOGINS=10000000
#   PORTS=28610           the first of twelve ports on loopback
set -euo pipefail
here=$(realpath "$(dirname "$0")")
watchword=$(realpath "${1:-$here/../../target/dist/watchword}")
users=${USERS:-1000000}
groups=20
kind=hotp
nodes=3
first_port=${PORTS:-28610}
key=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ

# shellcheck source-path=SCRIPTDIR source=nodes.sh
source "$here/nodes.sh"

with_https
start_nodes
add_users
tail -n 1 "$dir/import.log"
printf 'username,password_hash,hotp_key\nowner,"%s",%s\ndesk,"%s",%s\n' "$usual_hash" "$key" "$usual_hash" "$key" > "$dir/desks.csv"
{
    on 1 user import "$dir/desks.csv"
    on 1 admin add owner --role owner
    on 1 admin add desk --role helpdesk --group group0
} > "$dir/desks.log" 2>&1
(log_in "$dir/run.json" --users-file "$dir/users.csv" --in-flight 256 --requests "${LOGINS:-10000000}")
echo "$(status 3 | grep -oP '"attempts":\K\d+') logins, $(field per_second) a second"

leader=$(status 3 | grep -oP '"leader":\K\d+')
asked=$((leader % nodes + 1))
node "$here/console.js" "https://127.0.0.1:$(https_port "$asked")" "$dir/server.pem" "$key" \
    "$(sed -n '2s/,.*//p' "$dir/users.csv")" "${pids[leader]}"
echo "the asked node has $(($(ps -o rss= -p "${pids[asked]}") / 1024)) MiB"
