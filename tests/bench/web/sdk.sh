#!/usr/bin/env bash
# One durable node on this machine: the same logins over RADIUS and through the API for programs, in turn.
#
#   tests/bench/web/sdk.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# Environment:
#   PAIRS=5
#   IN_FLIGHT="1 64"      logins in flight
#   REQUESTS=60000        logins per run; a tenth of it with one in flight
#   USERS=100000
#   PORTS=28540           the first of four ports on loopback
source "$(dirname "$0")/../lib/common.sh"
requests=${REQUESTS:-60000}
users=${USERS:-100000}
kind=hotp
nodes=1
first_port=${PORTS:-28540}
https=$((first_port + 3))

source "$bench/lib/nodes.sh"

more_config() {
    printf '\n[https]\nlisten = "127.0.0.1:%s"\ncertificate_file = "%s"\nkey_file = "%s"\n' \
        "$https" "$dir/server.pem" "$dir/server.key"
}
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=authority \
    -keyout "$dir/ca.key" -out "$dir/ca.pem" 2> /dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=node -CA "$dir/ca.pem" -CAkey "$dir/ca.key" \
    -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE \
    -keyout "$dir/server.key" -out "$dir/server.pem" 2> /dev/null

start_nodes
add_users
on 1 application add sdk programs --first-factor none > "$dir/client.log"
on 1 key add programs > "$dir/api.key"

over_radius=(radius --server "127.0.0.1:$first_port" --secret-file "$dir/secret")
over_https=(sdk --server "https://127.0.0.1:$https" --ca-file "$dir/ca.pem" --key-file "$dir/api.key")
measure() {
    "$watchword" bench "$@" --users-file "$dir/users.csv" --in-flight "$in_flight" --requests "$count" --warm-up 500ms --format json \
        > "$dir/run.json"
    echo "$(field per_second) $(field p50)"
}
for in_flight in ${IN_FLIGHT:-1 64}; do
    count=$requests
    [ "$in_flight" -gt 1 ] || count=$((requests / 10))
    figures=$dir/figures.$in_flight
    for _ in $(seq "${PAIRS:-5}"); do
        echo "$(measure "${over_radius[@]}") $(measure "${over_https[@]}")" >> "$figures"
    done
    awk '{ print $3 / $1, $4 - $2 }' "$figures" > "$figures.pairs"
    printf '%3s in flight: RADIUS %.0f logins/s, p50 %.0f us; API %.0f logins/s, p50 %.0f us; in each pair %.2f of the rate, %+.0f us\n' \
        "$in_flight" "$(median 1 "$figures")" "$(median 2 "$figures")" "$(median 3 "$figures")" "$(median 4 "$figures")" \
        "$(median 1 "$figures.pairs")" "$(median 2 "$figures.pairs")"
done
