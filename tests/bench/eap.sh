#!/usr/bin/env bash
# EAP-TTLS with PAP, one durable node and FreeRADIUS side by side. Then handshakes that are left half done, at the node.
#
#   tests/bench/eap.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# It needs FreeRADIUS and Debian's python3-cryptography; load/eap.py makes the load. Both servers show the same RSA certificate,
# resume no session, and check a password that costs next to nothing. No second factor is demanded. Watchword also writes each login
# into its log, and flushes it to the disk, before it answers.
#
# Runs of the two take turns, which of them first alternating. Prints medians, and the median of the pairs' ratios. The generator has
# one thread: if it is busy nearly all the time, it is the limit, and only the servers' processor time can be compared.
#
# Environment:
#   PARTS="compare abandon"
#   PAIRS=5
#   IN_FLIGHT=32       logins in flight
#   SECONDS_EACH=5     how long each run is measured
#   BITS=2048          of the certificate's key
#   ABANDONED=10000    handshakes in each of three waves
#   USERS=10000
#   PORTS=28860        the first of four ports on loopback
#   FREERADIUS_THREADS=4
source "$(dirname "$0")/lib/common.sh"
in_flight=${IN_FLIGHT:-32}
seconds_each=${SECONDS_EACH:-5}
abandoned=${ABANDONED:-10000}
users=${USERS:-10000}
kind=hotp
nodes=1
first_port=${PORTS:-28860}
password='correct horse'

source "$bench/lib/freeradius.sh"
source "$bench/lib/nodes.sh"
trap 'freeradius_stop; stop_all' EXIT

CERTIFICATE_FILE=$dir/eap.pem KEY_FILE=$dir/eap.key
declare -A port=([watchword]=$first_port [FreeRADIUS]=$((first_port + 3))) pid

start_servers() {
    openssl req -x509 -newkey "rsa:${BITS:-2048}" -nodes -days 2 -subj /CN=mfa.example.org -addext subjectAltName=DNS:mfa.example.org \
        -addext basicConstraints=critical,CA:FALSE -keyout "$KEY_FILE" -out "$CERTIFICATE_FILE" 2> /dev/null
    start_nodes
    add_users
    on 1 settings set app.url https://mfa.example.org > "$dir/settings.log"
    on 1 certificate upload "$CERTIFICATE_FILE" --key-file "$KEY_FILE" > "$dir/certificate.log" 2>&1
    on 1 application edit bench --first-factor local --second-factor none --eap ttls-pap > "$dir/client.log"
    freeradius_configure "$dir/peer" "${port[FreeRADIUS]}" "$(cat "$dir/secret")" ttls
    awk -F, -v password="$password" 'NR > 1 { printf "%s Cleartext-Password := \"%s\"\n", $1, password }' "$dir/users.csv" > "$dir/peer/raddb/users"
    freeradius_start "$dir/peer" "${port[FreeRADIUS]}"
    pid=([watchword]=${pids[1]} [FreeRADIUS]=$FREERADIUS_PID)
}

# load COMMAND SERVER ARGUMENT…
load() { "$bench/load/eap.py" "$1" "${port[$2]}" "$(cat "$dir/secret")" "${@:3}"; }

# Seconds of processor time that a server has had.
used() { awk -v ticks="$(getconf CLK_TCK)" '{ print ($14 + $15) / ticks }' "/proc/${pid[$1]}/stat"; }

# measure SERVER [SECONDS]: logins a second, the server's microseconds for each, how busy the generator is in per cent, and rounds.
measure() {
    local before figures
    before=$(used "$1")
    figures=$(load logins "$1" "$dir/users.csv" "$password" "$in_flight" "${2:-$seconds_each}")
    echo "$figures $before $(used "$1")" | awk '{ print $1 / $2, ($6 - $5) / $1 * 1e6, $3 / $2 * 100, $4 }'
}

compare() {
    local server file servers=(FreeRADIUS watchword)
    for server in "${servers[@]}"; do measure "$server" 1 > /dev/null; done
    take_turns logins measure "${servers[@]}"
    printf '%-12s %12s %16s %16s %8s\n' SERVER 'PER SECOND' 'CPU us A LOGIN' 'GENERATOR BUSY' ROUNDS
    for server in "${servers[@]}"; do
        file=$dir/logins.$server
        printf '%-12s %12.0f %16.0f %14.0f %% %8.0f\n' "$server" "$(median 1 "$file")" "$(median 2 "$file")" "$(median 3 "$file")" "$(median 4 "$file")"
    done
    printf '%-12s %12.2f %16.2f\n' ratio "$(ratio logins 1 FreeRADIUS)" "$(ratio logins 2 FreeRADIUS)"
    pairs logins 1 FreeRADIUS | record 'EAP-TTLS sign-ins' /s FreeRADIUS
}

memory() { awk '/^VmRSS/ { printf "%.0f", $2 / 1024 }' "/proc/${pids[1]}/status"; }
held() { metrics 1 | awk '$1 == "watchword_eap_handshakes" { print $2 }'; }

# Logins go on during each wave, from the same address. One that fails ends the script.
abandon() {
    local wave during after
    # Memory that the logins have left behind would hide what the handshakes take.
    stop 1
    serve 1
    until_ready 1 1
    pid[watchword]=${pids[1]}
    measure watchword 1 > /dev/null
    printf '\n%-12s %8s %8s %20s %20s\n' ABANDONED HELD MiB 'LOGINS/s MEANWHILE' 'LOGINS/s AFTERWARDS'
    printf '%-12s %8s %8s\n' 0 "$(held)" "$(memory)"
    for wave in 1 2 3; do
        load abandon watchword "$abandoned" "$in_flight" &
        pids[0]=$!
        during=$(measure watchword)
        wait "${pids[0]}"
        unset 'pids[0]'
        printf '%-12s %8s %8s' "$((wave * abandoned))" "$(held)" "$(memory)"
        after=$(measure watchword 2)
        printf ' %20.0f %20.0f\n' "${during%% *}" "${after%% *}"
    done
}

start_servers
for part in ${PARTS:-compare abandon}; do
    case $part in
    compare) compare ;;
    abandon) abandon ;;
    *) fail "PARTS has compare and abandon, not $part" ;;
    esac
done
