#!/usr/bin/env bash
# Sign-ins as companies make them, at one node and at FreeRADIUS: a directory password, a passcode, and a group check.
#
#   tests/bench/directory.sh [PATH/TO/watchword [EARLIER/watchword…]]     otherwise target/dist/watchword
#
# Both ask one slapd by LDAPS, on the same machine. Each user is in five groups. Watchword has synced them, and FreeRADIUS checks the
# group in its search. The runs of a pair take place within one TOTP time step, as in compare.sh.
#
# Environment:
#   PAIRS=5              each waits for a time step of 30 s
#   IN_FLIGHT="8 32"
#   REQUESTS=15000       sign-ins per run
#   USERS=20000          must exceed REQUESTS and what the warm-up takes
#   STORE=memory         where FreeRADIUS notes used passcodes: memory or postgresql
#   FREERADIUS_THREADS=4 or 16 with PostgreSQL
#   PORTS=28900          the first of the ports on loopback: two, and three for each program
# shellcheck disable=SC2034 # the libraries read them
compares=yes
# shellcheck source=tests/bench/lib/common.sh
source "$(dirname "$0")/lib/common.sh"
nodes=1
freeradius_port=${PORTS:-28900}
LDAP_PORT=$((freeradius_port + 1))
first_port=$((freeradius_port + 2))

# shellcheck source=tests/bench/lib/freeradius.sh
source "$bench/lib/freeradius.sh"
# shellcheck source=tests/bench/lib/nodes.sh
source "$bench/lib/nodes.sh"
# shellcheck source=tests/bench/lib/slapd.sh
source "$bench/lib/slapd.sh"
# shellcheck source=tests/bench/lib/postgresql.sh
source "$bench/lib/postgresql.sh"
trap 'freeradius_stop; postgresql_stop; stop_all' EXIT

# Each server has its own file of users, because the generator notes beside it which passcodes are used.
make_users() { "$watchword" bench users --count "${USERS:-20000}" --kind totp "$@"; }
make_users > "$dir/users.csv"
freeradius_choose_store "$dir/users.csv" "$nodes"
cp "$dir/users.csv" "$dir/$freeradius.csv"
make_certificate
start_company "ldaps://127.0.0.1:$LDAP_PORT" "$dir/users.csv"

declare -A port=([$freeradius]=$freeradius_port)
for name in "${names[@]}"; do
    use_cluster "$name"
    start_nodes
    make_users > "$dir/$name.csv"
    import_users "$dir/$name.csv"
    add_client
    join_company "ldaps://127.0.0.1:$LDAP_PORT"
    port[$name]=$(radius_port "$first_node")
done
CERTIFICATE_FILE=$dir/server.pem ALLOWED_GROUP=cn=vpn,$base freeradius_configure "$dir" "$freeradius_port" "$(cat "$dir/secret")" directory
make_users --format freeradius > "$dir/raddb/users"
freeradius_start "$dir" "$freeradius_port"

measure() {
    local align=()
    [ "$turn" -gt 1 ] || align=(--align-step)
    load_radius --server "127.0.0.1:${port[$1]}" --users-file "$dir/$1.csv" --password 'correct horse' --in-flight "$in_flight" \
        --requests "${REQUESTS:-15000}" --warm-up 200ms "${align[@]}"
    rates
}

for in_flight in ${IN_FLIGHT:-8 32}; do
    take_turns "$in_flight in flight" measure "$freeradius" "${names[@]}"
    report_rates "$in_flight in flight" "directory sign-ins, $in_flight in flight" "$freeradius" "${names[@]:1}"
done
