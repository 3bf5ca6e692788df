#!/usr/bin/env bash
# The LDAP front of one durable node before one slapd, beside slapd alone and beside HAProxy in TCP mode.
#
#   tests/bench/ldap.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# It needs slapd, HAProxy and Python; load/ldap.py makes the load. With ldaps, HAProxy only passes the bytes on, while the
# node decrypts and encrypts them.
#
# Binds and logins go one after the other, each as another user. The runs of a pair follow each other closely, and each ratio is the
# median of the pairs' ratios. Memory is the growth of the node's peak, each time from a new start.
#
# Environment:
#   SCHEMES="ldap ldaps"   on both sides of the node
#   PARTS="binds searches memory"
#   PAIRS=5
#   BINDS=2000             binds in each run; at least 1000
#   IN_FLIGHT=32           searches in flight
#   SECONDS_EACH=2         how long each run of searches is measured
#   IDLE=5000              idle connections
#   MEGABYTES=1000         size of the large result
#   PORTS=28760            the first of six ports on loopback
source "$(dirname "$0")/lib/common.sh"
users=${BINDS:-2000}
idle=${IDLE:-5000}
kind=hotp
nodes=1
first_port=${PORTS:-28760}
front=$((first_port + 3)) slapd=$((first_port + 4)) haproxy=$((first_port + 5))
password='correct horse'

source "$bench/lib/nodes.sh"
source "$bench/lib/slapd.sh"

# load COMMAND PORT ARGUMENT…
load() { "$bench/load/ldap.py" "$1" "$scheme://127.0.0.1:$2" "${@:3}"; }

more_config() {
    local plain="\"127.0.0.1:$front\"" tls=
    [ "$scheme" = ldap ] || { tls=$plain; plain=; }
    printf '\n[ldap]\nlisten = [%s]\ntls_listen = [%s]\ncertificate_file = "%s"\nkey_file = "%s"\n' \
        "$plain" "$tls" "$dir/server.pem" "$dir/server.key"
}

# The entries of the large result inherit 100 kB each from their parent, so that the database stays small.
large_result() {
    printf 'dn: ou=large,%s\nobjectClass: organizationalUnit\nou: large\ndescription: %0100000d\n\n' "$base" 0
    seq "$((${MEGABYTES:-1000} * 10))" | awk -v base="$base" '{ printf "dn: cn=%d,ou=large,%s\nobjectClass: device\ncn: %d\n\n", $1, base, $1 }'
}

start_servers() {
    local trust=(--ca-file "$dir/server.pem")
    [ "$scheme" = ldaps ] || trust=(--unprotected yes)
    start_nodes
    add_users
    # The generator of RADIUS keeps the counters of its users to itself, so others bind.
    "$watchword" bench users --count "$users" --kind hotp --prefix binding --seed 389 > "$dir/binding.csv"
    on 1 user import "$dir/binding.csv" > "$dir/import.log" 2>&1
    start_slapd "$scheme://127.0.0.1:$slapd" 'moduleload collect' 'overlay collect' "collectinfo ou=large,$base description" < <(
        awk -F, 'FNR > 1 { print $1 }' "$dir/users.csv" "$dir/binding.csv" | people "$password"
        large_result
    )
    on 1 directory connect example.org --name people --server "$scheme://127.0.0.1:$slapd" "${trust[@]}" \
        --account "$reader" --account-password-file "$dir/reader.password" --sign-in no > "$dir/directory.log"
    on 1 application add ldap application --address 127.0.0.1 --lookup-account "$reader" > "$dir/client.log"
    printf 'listen ldap\n mode tcp\n timeout connect 5s\n timeout client 1h\n timeout server 1h\n bind 127.0.0.1:%s\n server slapd 127.0.0.1:%s\n' \
        "$haproxy" "$slapd" > "$dir/haproxy.cfg"
    /usr/sbin/haproxy -db -n 1000 -f "$dir/haproxy.cfg" &
    pids[2]=$!
}

# radius_login FIRST_FACTOR ARGUMENT…: the median in microseconds.
radius_login() {
    on 1 application edit bench --first-factor "$1" > "$dir/client.log"
    (log_in "$dir/run.json" --users-file "$dir/users.csv" --in-flight 1 --requests "$users" "${@:2}") || { cat "$dir/run.json.log" >&2; return 1; }
    field p50
}

measure_binds() {
    local pair direct through passcode both file=$dir/$scheme.binds
    for pair in $(seq "${PAIRS:-5}"); do
        direct=$(load binds "$slapd" "$dir/binding.csv" "$password")
        passcode=$(radius_login none)
        through=$(load binds "$front" "$dir/binding.csv" "$password" "$((pair - 1))")
        both=$(radius_login people --password "$password")
        echo "$direct $passcode $both $through" | awk '{ print $0, ($4 - $1) / $2, ($4 - $1) / $3 }' >> "$file"
    done
    printf '%s: median of a bind at slapd %.0f us, with a passcode at the front %.0f us\n' "$scheme" "$(median 1 "$file")" "$(median 4 "$file")"
    printf '  the front adds %.2f RADIUS logins with a passcode alone (%.0f us), or %.2f that ask slapd, too (%.0f us)\n' \
        "$(median 5 "$file")" "$(median 2 "$file")" "$(median 6 "$file")" "$(median 3 "$file")"
    # The same work without the front: a bind at slapd, and a RADIUS login that checks both factors.
    awk '{ print $4 / 1000, ($1 + $3) / 1000 }' "$file" | record "${scheme^^} bind with a passcode" ms 'slapd + RADIUS'
}

search() {
    local -A port=([HAProxy]=$haproxy [watchword]=$front)
    load searches "${port[$1]}" "$filter" "${IN_FLIGHT:-32}" "${SECONDS_EACH:-2}"
}

# measure_searches WHAT FILTER
measure_searches() {
    local series="$scheme, $1" filter=$2 busy
    take_turns "$series" search HAProxy watchword
    busy=$(pairs "$series" 2 HAProxy | awk '{ print ($1 > $2 ? $1 : $2) * 100 }' | median 1 -)
    printf '%s: searches for %s: HAProxy %.0f/s, the front %.0f/s, ratio %.2f; the generator is busy %.0f %% of the time\n' \
        "$scheme" "$1" "$(median 1 "$dir/$series.HAProxy")" "$(median 1 "$dir/$series.watchword")" "$(ratio "$series" 1 HAProxy)" "$busy"
    pairs "$series" 1 HAProxy | record "${scheme^^} searches for $1" /s HAProxy
}

# memory_for COMMAND ARGUMENT…: sets `growth`, and leaves the load's figures in "$dir/figures".
memory_for() {
    stop 1
    serve 1
    until_ready 1 1
    growth=$(more_memory keep_figures "$@")
}
keep_figures() { load "$1" "$front" "${@:2}" > "$dir/figures"; }

measure_memory() {
    local growth pace megabytes seconds
    memory_for idle "$idle"
    printf '%s: %s idle connections: %.1f MiB more memory, %s MiB in all\n' "$scheme" "$idle" "$growth" \
        "$(awk '/^VmHWM/ { printf "%.0f", $2 / 1024 }' "/proc/${pids[1]}/status")"
    for pace in 0 30; do
        memory_for read "ou=large,$base" "$pace"
        read -r megabytes seconds < "$dir/figures"
        printf '%s: a result of %s MB, read in %s s: %.1f MiB more memory\n' "$scheme" "$megabytes" "$seconds" "$growth"
    done
}

ulimit -n "$(ulimit -Hn)"
make_certificate
for scheme in ${SCHEMES:-ldap ldaps}; do
    start_servers
    for part in ${PARTS:-binds searches memory}; do
        case $part in
        binds) measure_binds ;;
        searches)
            measure_searches 'one entry' uid=bench0000001
            measure_searches '100 entries' 'uid=bench00001*'
            ;;
        memory) measure_memory ;;
        *) fail "PARTS has binds, searches and memory, not $part" ;;
        esac
    done
    stop 0 1 2
    rm -rf "${dir:?}/1" "$dir/users.csv.counters"
done
