#!/usr/bin/env bash
# One durable node with many users: how long pages and searches take over the API, and what lists and open waits cost.
#
#   tests/bench/web/people.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# It needs curl and h2load (Debian's nghttp2-client).
#
# Environment:
#   USERS=1000000
#   QUERIES=200           of each kind
#   WAITS=10000           programs that wait for one login
#   PORTS=28560           the first of five ports on loopback
source "$(dirname "$0")/../lib/common.sh"
users=${USERS:-1000000}
queries=${QUERIES:-200}
waits=${WAITS:-10000}
kind=hotp
nodes=1
first_port=${PORTS:-28560}
apps=$((first_port + 3)) programs=$((first_port + 4))

source "$bench/lib/nodes.sh"

more_config() {
    printf '\n[https]\nlisten = "127.0.0.1:%s"\nsdk_listen = "127.0.0.1:%s"\ncertificate_file = "%s"\nkey_file = "%s"\n' \
        "$apps" "$programs" "$dir/server.pem" "$dir/server.key"
}
make_certificate

start_nodes
"$watchword" bench users --count "$users" --kind "$kind" > "$dir/users.csv"
# A mail address, a telephone and a serial number for each.
awk -F, -v OFS=, 'NR == 1 { print $0, "mail", "phone", "serial"; next }
    { print $0, $1 "@example.org", sprintf("+4930%08d", NR), sprintf("T%08d", NR) }' "$dir/users.csv" > "$dir/import.csv"
on 1 user import "$dir/import.csv" > "$dir/import.log" 2>&1
tail -n 1 "$dir/import.log"

api=https://127.0.0.1:$programs/MultiFactorAuthWebServiceSdk/v1
on 1 application add sdk programs > "$dir/client.log" 2>&1
key=$(on 1 key add programs --permission users.see --permission logins.decide)
printf 'header = "Authorization: Bearer %s"\ncacert = "%s"\nsilent\n' "$key" "$dir/server.pem" > "$dir/curlrc"

memory() { awk '/^VmRSS/ { printf "%d", $2 / 1024 }' "/proc/${pids[1]}/status"; }
threads() { awk '/^Threads/ { print $2 }' "/proc/${pids[1]}/status"; }

# ask NAME QUERY: `N` in the query is another user's number each time. All go over one connection.
ask() {
    local name=$1 query=$2 number
    for number in $(seq "$queries"); do
        number=$(((number * 7919 * 127) % users + 1))
        printf 'next\nurl = "%s/users?%s"\noutput = "%s"\nwrite-out = "%%{http_code} %%{time_total}\\n"\n' \
            "$api" "${query//N/$(printf %08d "$number")}" "$dir/page.json"
        cat "$dir/curlrc"
    done > "$dir/queries"
    curl --config "$dir/queries" | sort -k 2 -g | awk -v name="$name" '
        $1 != 200 { print "status " $1 > "/dev/stderr"; exit 1 }
        { time[NR] = $2 * 1000 }
        END { printf "%-14s p50 %.1f ms, p95 %.1f ms, at most %.1f ms\n", name, time[int((NR + 1) / 2)], time[int(NR * 0.95)], time[NR] }'
}
before=$(memory)
ask "a page" "limit=100&after=$(sed -n 2p "$dir/users.csv" | cut -d, -f1)"
ask "by name" "limit=20&q=$(sed -n 9p "$dir/users.csv" | cut -d, -f1)"
ask "by mail" "limit=20&q=$(sed -n 99p "$dir/users.csv" | cut -d, -f1)@example"
ask "by phone" "limit=20&q=030N"
ask "by serial" "limit=20&q=TN"
ask "nobody" "limit=20&q=zzN"
echo "node: $before MiB before the searches, $(memory) MiB after them"

/usr/bin/time --format "user list: %M KiB in the client, %e s" "$watchword" user list --config "$dir/1/watchword.toml" --format json \
    2> "$dir/time.log" | wc -l > "$dir/rows"
cat "$dir/time.log"
echo "node: $(memory) MiB after the list"

# One login that nobody answers, and many programs that wait for it.
printf 'username,password_hash\nwaiting,"%s"\n' "$cheap_hash" > "$dir/one.csv"
on 1 user import "$dir/one.csv" > /dev/null 2>&1
on 1 settings set invitation.needs_password 0 > /dev/null
code=$(on 1 method invite waiting --format json | sed -n 's/.*"code": "\([^"]*\)".*/\1/p')
"$watchword" phone activate "$code" --server "https://127.0.0.1:$apps" --ca-file "$dir/server.pem" --file "$dir/phone.json" > /dev/null
login=$(curl --config "$dir/curlrc" "$api/authentications" --json '{"username": "waiting", "password": "correct horse"}' |
    sed -n 's/.*"id":"\([^"]*\)".*/\1/p')
before=$(memory)
h2load --clients=$(((waits + 63) / 64)) --max-concurrent-streams=64 --requests="$waits" --header "Authorization: Bearer $key" \
    "$api/authentications/$login?wait=30" > "$dir/h2load.log" &
load=$!
sleep 15
echo "$waits waits: $(($(memory) - before)) MiB more, $(threads) threads in all"
wait "$load"
grep -E '^(status codes|requests):' "$dir/h2load.log"
