#!/usr/bin/env bash
# Three durable nodes with many users and logins: how long the pages of the console take, also while the leader is killed.
#
#   tests/bench/web/console.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# The logins are real ones, and a few of them are refused. The first node decides them alone, while libfaketime moves its clock from
# 89 days ago to now. Then the others join, and fetch its archive. The users are in 20 groups, and the help desk is for one.
# It needs libfaketime, node, Chromium and Puppeteer, which `tests/run setup` installs.
#
# It runs once for each size, and ends with a table that compares them.
#
# Environment:
#   SIZES="1000 1000000"  numbers of users, at least 256
#   USERS                 one size alone, without the table
#   LOGINS                ten for each user
#   TIMES=40              how often each page is opened
#   DAYS=89               the nodes keep 90
#   PORTS=28610           the first of twelve ports on loopback
source "$(dirname "$0")/../lib/common.sh"
if [ -z "${USERS:-}" ]; then
    results=$(mktemp -d)
    trap 'rm -r "$results"' EXIT
    read -ra sizes <<< "${SIZES:-1000 1000000}"
    for size in "${sizes[@]}"; do
        echo "== $size users"
        USERS=$size "$0" "$watchword" | tee "$results/$size"
    done
    echo "== p95 in ms, with ${sizes[*]} users"
    (cd "$results" && awk '$2 ~ /^\// && match($0, /p95 +[0-9.]+/) {
        page = $1 " " $2
        if (!(page in times)) pages[count++] = page
        times[page] = times[page] sprintf("%9.1f", substr($0, RSTART + 3, RLENGTH - 3))
    } END { for (n = 0; n < count; n++) printf "%-64s%s\n", pages[n], times[pages[n]] }' "${sizes[@]}")
    exit
fi
users=$USERS
logins=${LOGINS:-$((10 * users))}
span=$((${DAYS:-89} * 86400))
groups=20
kind=hotp
nodes=3
first_port=${PORTS:-28610}
key=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ

source "$bench/lib/nodes.sh"

# Sets the first node's clock back by so many seconds.
set_clock_back() {
    echo "-$1" > "$dir/clock.new"
    mv "$dir/clock.new" "$dir/clock"
}

# Moves that clock up to now, in steps, with as many logins before each as after the last. A node doubts a leap of a whole day.
follow_logins() {
    local steps=$((span / (22 * 3600) + 1)) step
    for step in $(seq "$steps"); do
        until [ "$(attempts_at 1)" -ge $((logins * step / (steps + 1))) ]; do
            kill -0 "$1" || { cat "$dir/run.json.log" >&2; exit 1; }
            sleep 0.3
        done
        set_clock_back $((span - span * step / steps))
        # The node sees each step by itself.
        sleep 2
    done
}

attempts_at() { status "$1" | grep -oP '"attempts":\K\d+'; }

printf '#!/bin/sh\nexec env LD_PRELOAD=%s FAKETIME_TIMESTAMP_FILE=%s FAKETIME_CACHE_DURATION=1 DONT_FAKE_MONOTONIC=1 %s "$@"\n' \
    "$(echo /usr/lib/*/faketime/libfaketimeMT.so.1)" "$dir/clock" "$watchword" > "$dir/in-the-past"
chmod +x "$dir/in-the-past"
set_clock_back "$span"
with_https
watchword=$dir/in-the-past start_first_node
add_users
tail -n 1 "$dir/import.log"
printf 'username,password_hash,hotp_key\nowner,"%s",%s\ndesk,"%s",%s\n' "$usual_hash" "$key" "$usual_hash" "A${key#?}" > "$dir/desks.csv"
{
    on 1 user import "$dir/desks.csv"
    on 1 admin add owner --role owner
    on 1 admin add desk --role helpdesk --group group0
} > "$dir/desks.log" 2>&1

cp "$dir/users.csv" "$dir/mistaken.csv"
# After each step the node decides nothing for a moment.
patiently=(--requests "$logins" --timeout 500ms --retries 20)
(nodes=1 log_in "$dir/mistaken.json" --users-file "$dir/mistaken.csv" --password wrong --in-flight 32 "${patiently[@]}") &
pids[nodes + 1]=$!
(nodes=1 log_in "$dir/run.json" --users-file "$dir/users.csv" --in-flight 256 "${patiently[@]}") &
pids[nodes + 2]=$!
follow_logins "${pids[nodes + 2]}"
wait "${pids[nodes + 2]}" || cat "$dir/run.json.log"
kill "${pids[nodes + 1]}" "${pids[1]}"
wait "${pids[1]}"

serve 1
until_ready 1 1
join_other_nodes
echo "$(attempts_at 3) logins, $(field per_second) a second"

leader=$(status 3 | grep -oP '"leader":\K\d+')
asked=$((leader % nodes + 1))
# A new node fetches the archive, and then makes an index of each file but the last.
files() { find "$dir/$1/data/archive" -name "*.$2" | wc -l; }
begun=$SECONDS
for node in $(seq 2 "$nodes"); do
    until [ "$(files "$node" index)" -ge "$(($(files 1 segment) - 1))" ]; do sleep 1; done
done
echo "the new nodes have the archive and its indexes after $((SECONDS - begun)) s"
NODE_PATH=${NODE_PATH:-$root/target/peers/node/node_modules} node "$bench/load/console.js" "https://127.0.0.1:$(https_port "$asked")" "$dir/server.pem" "$key" \
    "$(sed -n '2s/,.*//p' "$dir/users.csv")" "${pids[leader]}"
echo "the asked node has $(($(ps -o rss= -p "${pids[asked]}") / 1024)) MiB"
