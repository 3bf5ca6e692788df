#!/usr/bin/env bash
# First factors alone, Watchword and FreeRADIUS side by side: no second factor is demanded of anybody.
#
#   tests/bench/first_factor.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# It needs freeradius, freeradius-ldap and slapd, which `tests/run setup` installs.
#
# Cases:
#   ldap     PAP; the password is checked by search and bind at one slapd, which both ask.
#   proxy    PAP; the password is checked by one lean FreeRADIUS with a users file, which both ask.
#   mschap   MS-CHAPv2 with the users' own NT hashes.
#
# Runs of the two take turns, which of them first alternating, and each login is another user's. Every reply is
# verified by the generator; a reply that is wrong ends the script. Watchword writes each login into its log, and
# flushes it to the disk, before it answers. Prints medians, the median of the pairs' ratios, and what each process
# holds in memory after its last run; and how many logins a second all cores would have room for if the server itself cost
# nothing: the generator, and whoever is asked for the password, need the rest.
#
# Environment:
#   CASES="ldap proxy mschap"   which
#   PAIRS=5          pairs of runs per case
#   IN_FLIGHT=32     logins in flight
#   SECONDS_EACH=5   how long each run is measured
#   USERS=10000
#   PORTS=28140      the first of eight ports on loopback
#   FREERADIUS_THREADS=4
source "$(dirname "$0")/lib/common.sh"
cases=${CASES:-ldap proxy mschap}
in_flight=${IN_FLIGHT:-32}
seconds_each=${SECONDS_EACH:-5}
users=${USERS:-10000}
nodes=1
kind=hotp
first_port=${PORTS:-28140}
freeradius_port=$((first_port + 3))
TARGET_PORT=$((first_port + 4))
LDAP_PORT=$((first_port + 5))
password='correct horse'
declare -A work=([ldap]='LDAP password only' [proxy]='RADIUS proxy' [mschap]=MS-CHAPv2)
source "$bench/lib/freeradius.sh"
source "$bench/lib/nodes.sh"
source "$bench/lib/slapd.sh"

# Whoever is asked for the password, if that is a process of its own.
behind_pid=
stop_everything() {
    freeradius_stop
    stop_all
}
trap stop_everything EXIT

usernames() { awk -F, 'NR > 1 { print $1 }' "$dir/users.csv"; }

# The users file of a FreeRADIUS in DIR, with their passwords.
write_passwords() {
    usernames | awk -v password="$password" '{ printf "%s Cleartext-Password := \"%s\"\n", $1, password }' > "$1/raddb/users"
}

# start_peer CASE: the FreeRADIUS that is measured, and whom it asks.
start_peer() {
    mkdir -p "$dir/peer"
    freeradius_configure "$dir/peer" "$freeradius_port" "$(cat "$dir/secret")" "$([ "$1" = proxy ] && echo proxy || echo "$1")"
    : > "$dir/peer/raddb/users"
    [ "$1" != mschap ] || write_passwords "$dir/peer"
    freeradius_start "$dir/peer" "$freeradius_port"
    peer_pid=$FREERADIUS_PID
}

start_target() {
    mkdir -p "$dir/target"
    freeradius_configure "$dir/target" "$TARGET_PORT" "$(cat "$dir/secret")" pap
    write_passwords "$dir/target"
    freeradius_start "$dir/target" "$TARGET_PORT"
}

# Seconds of processor time that a process has had; none for no process.
used() { if [ -z "$1" ]; then echo 0; else awk -v ticks="$(getconf CLK_TCK)" '{ print ($14 + $15) / ticks }' "/proc/$1/stat"; fi; }

# measure SERVER: prints "per_second p50 p99 room".
measure() {
    local port before generator send=password TIMEFORMAT='%U %S'
    case $1 in
    FreeRADIUS) port=$freeradius_port ;;
    watchword) port=$(radius_port 1) ;;
    esac
    [ "$case" != mschap ] || send=mschapv2
    before=$(used "$behind_pid")
    { time "$watchword" bench radius --server "127.0.0.1:$port" --secret-file "$dir/secret" --users-file "$dir/users.csv" \
        --in-flight "$in_flight" --seconds "$seconds_each" --warm-up 0s --password "$password" --send "$send" \
        --format json > "$dir/run.json" 2> "$dir/generator.err"; } 2> "$dir/generator.time" || { cat "$dir/generator.err" >&2; return 1; }
    generator=$(cat "$dir/generator.time")
    echo "$(field per_second) $(field p50) $(field p99) $(used "$behind_pid") $before $generator" |
        awk -v seconds="$seconds_each" -v cores="$(nproc)" \
            '{ print $1, $2, $3, cores * $1 * seconds / ($4 - $5 + $6 + $7) }'
}

memory() { awk '/VmRSS/ { printf "%.0f", $2 / 1024 }' "/proc/$1/status"; }

start_nodes
add_users
on 1 application edit bench --first-factor local --second-factor none > "$dir/client.log"
for case in $cases; do
    behind_pid=
    case $case in
    ldap)
        start_slapd "ldap://127.0.0.1:$LDAP_PORT" < <(usernames | people "$password")
        behind_pid=${pids[0]}
        on 1 directory add ldap people --server "ldap://127.0.0.1:$LDAP_PORT" --unprotected yes \
            --base ou=people,dc=example,dc=org --filter '(uid={user})' > "$dir/directory.log"
        on 1 application edit bench --first-factor people > "$dir/client.log"
        ;;
    proxy)
        start_target
        behind_pid=$FREERADIUS_PID
        on 1 directory add radius target --server "127.0.0.1:$TARGET_PORT" --secret-file "$dir/secret" \
            > "$dir/directory.log"
        on 1 application edit bench --first-factor target > "$dir/client.log"
        ;;
    mschap)
        on 1 application edit bench --first-factor local > "$dir/client.log"
        ;;
    *) echo "no case $case" >&2; exit 2 ;;
    esac
    start_peer "$case"
    take_turns "$case" measure FreeRADIUS watchword
    record_rates "$case" "${work[$case]}, $in_flight in flight" FreeRADIUS
    memory "$peer_pid" > "$dir/$case.FreeRADIUS.memory"
    memory "${pids[1]}" > "$dir/$case.watchword.memory"
    freeradius_stop
    [ "$case" != ldap ] || stop 0
done

printf '%-8s %-12s %12s %10s %10s %8s %12s\n' CASE SERVER 'PER SECOND' 'P50 us' 'P99 us' MiB 'ROOM FOR'
for case in $cases; do
    for server in FreeRADIUS watchword; do
        file=$dir/$case.$server
        printf '%-8s %-12s %12.0f %10.0f %10.0f %8s %12.0f\n' "$case" "$server" \
            "$(median 1 "$file")" "$(median 2 "$file")" "$(median 3 "$file")" "$(cat "$file.memory")" "$(median 4 "$file")"
    done
    paste "$dir/$case.FreeRADIUS.memory" "$dir/$case.watchword.memory" | awk '{ print $2 / $1 }' > "$dir/memory"
    printf '%-8s %-12s %12.2f %10s %10s %8.2f\n' "$case" ratio "$(ratio "$case" 1 FreeRADIUS)" '' '' "$(cat "$dir/memory")"
done
