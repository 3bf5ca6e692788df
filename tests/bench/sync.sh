#!/usr/bin/env bash
# Synchronisation from one slapd with syncrepl, beside ldapsearch and beside logins.
#
#   tests/bench/sync.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# It needs slapd and ldap-utils. Everybody has a full name, a mail address and a mobile number, and the one rule gives
# them a group and a phone. ldapsearch reads the same entries over TLS, in pages, and throws them away.
#
# Each round uses two new clusters. In the first, ldapsearch, the first run and runs without changes take turns on an
# idle machine. In the second, other users log in as fast as they can: before the first run, during it, and after it.
# Memory is the growth of the leader's peak while it reads everybody and stores nobody: in a preview before the first run,
# and in a full run after a restart. Prints medians.
#
# Environment:
#   PEOPLE="10000 100000"   sizes of the directory
#   ROUNDS=3
#   NODES=1
#   IN_FLIGHT=32            logins in flight
#   PORTS=28660             the port of slapd on loopback; three for each node follow
source "$(dirname "$0")/lib/common.sh"
rounds=${ROUNDS:-3}
nodes=${NODES:-1}
in_flight=${IN_FLIGHT:-32}
server=ldaps://127.0.0.1:${PORTS:-28660}
first_port=$((${PORTS:-28660} + 1))
users=10000
kind=hotp

source "$bench/lib/nodes.sh"
source "$bench/lib/slapd.sh"

make_certificate
export LDAPTLS_CACERT=$dir/server.pem
search() { ldapsearch -x -LLL -H "$server" -D "$reader" -y "$dir/reader.password" -b "$base" "$@"; }

# start_directory PEOPLE
start_directory() {
    start_slapd "$server" 'moduleload syncprov' 'index member,entryCSN eq' 'overlay syncprov' 'syncprov-sessionlog 1000' < <(
        awk -v people="$1" -v base="$base" 'BEGIN {
            for (n = 0; n < people; n++) {
                printf "dn: uid=person%d,ou=people,%s\nobjectClass: inetOrgPerson\nuid: person%d\ncn: Person %d\n", n, base, n, n
                printf "givenName: Person\nsn: %d\nmail: person%d@example.org\nmobile: +49 151 2%07d\n\n", n, n, n
            }
        }'
    )
}

start_cluster() {
    start_nodes
    on 1 directory connect example.org --server "$server" --ca-file "$dir/server.pem" \
        --account "$reader" --account-password-file "$dir/reader.password" --sign-in no > /dev/null 2>&1
    on 1 sync add example.org --every 24h > /dev/null 2>&1
    on 1 sync rule add example.org --ou people --assign-group staff --phone mobile --no-preview > /dev/null 2>&1
}

remove_cluster() {
    local node
    for node in $(seq "$nodes"); do
        stop "$node"
        rm -r "${dir:?}/$node"
    done
    rm -f "$dir/users.csv.counters"
}

# seconds COMMAND…
seconds() {
    local begun=$EPOCHREALTIME
    "$@" > /dev/null
    awk -v begun="$begun" -v now="$EPOCHREALTIME" 'BEGIN { print now - begun }'
}

synchronise() { on 1 sync run example.org --format json "$@" > "$dir/source.json"; }
applied() { status 1 | sed 's/.*"applied":\([0-9]*\).*/\1/'; }

# expect_people COUNT
expect_people() {
    [ "$(field added "$dir/source.json")" = "$1" ] || { cat "$dir/source.json" >&2; exit 1; }
}

# measure_alone PEOPLE
measure_alone() {
    local preview reading first entries quiet full
    start_cluster
    preview=$(more_memory on 1 sync preview example.org)
    reading=$(seconds search -E pr=1000/noprompt '(objectClass=inetOrgPerson)' '*' entryUUID)
    first=$(seconds synchronise)
    expect_people "$1"
    entries=$(applied)
    quiet=$(for _ in $(seq 10); do seconds synchronise; done | median 1 -)
    entries=$(($(applied) - entries))
    stop 1
    serve 1
    until_ready 1 "$nodes"
    [ "$nodes" = 1 ] || on 1 transfer 1 > /dev/null
    full=$(more_memory synchronise --full)
    remove_cluster
    echo "$reading $first $quiet $entries $preview $full" |
        awk '{ print $1, $2, $2 / $1, $3 * 1000, $4 / 10, $5, $6 }' | tee -a "$dir/$1.alone" >&2
}

# measure_beside_logins PEOPLE
measure_beside_logins() {
    local load=(--users-file "$dir/users.csv" --in-flight "$in_flight") generator=$((nodes + 1)) first
    start_cluster
    add_users
    (log_in "$dir/before.json" "${load[@]}" --seconds 3)
    log_in "$dir/during.json" "${load[@]}" --seconds 3600 &
    pids[generator]=$!
    first=$(seconds synchronise)
    stop "$generator"
    expect_people "$1"
    (log_in "$dir/after.json" "${load[@]}" --seconds 3)
    remove_cluster
    echo "$first $(for when in before during after; do field per_second "$dir/$when.json"; done | xargs)" |
        awk '{ print $1, ($2 + $4) / 2, $3, 2 * $3 / ($2 + $4) }' | tee -a "$dir/$1.beside" >&2
}

sizes=${PEOPLE:-10000 100000}
for people in $sizes; do
    start_directory "$people"
    for _ in $(seq "$rounds"); do
        measure_alone "$people"
        measure_beside_logins "$people"
    done
    stop 0
done

# row TITLE DECIMALS FILE COLUMN
row() {
    local people
    printf '%-48s' "$1"
    for people in $sizes; do printf "%10.$2f" "$(median "$4" "$dir/$people.$3")"; done
    echo
}
# shellcheck disable=SC2086 # one column for each size
printf '%-48s%s\n' people "$(printf '%10s' $sizes)"
row 'ldapsearch, s' 2 alone 1
row 'first run, s' 2 alone 2
row '  ratio' 2 alone 3
row 'run without changes, ms' 0 alone 4
row '  log entries, with the request for it' 1 alone 5
row 'more memory for a preview, MiB' 0 alone 6
row 'more memory for a full run, MiB' 0 alone 7
row 'first run beside logins, s' 2 beside 1
row 'logins per second before and after it' 0 beside 2
row 'logins per second during it' 0 beside 3
row '  ratio' 2 beside 4
