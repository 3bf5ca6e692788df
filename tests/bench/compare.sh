#!/usr/bin/env bash
# Watchword and FreeRADIUS side by side: the same users, the same passcodes, the same load generator.
#
#   tests/bench/compare.sh [PATH/TO/watchword [EARLIER/watchword…]]     otherwise target/dist/watchword
#
# The runs of a pair take place within one TOTP time step, one server after the other. So each user logs in once per run, and all
# servers meet the machine at the same speed. Further programs take their turns, too. Prints medians, and the median of the pairs'
# ratios. The generator verifies every reply; a wrong reply or a refused passcode ends the script.
#
# Environment:
#   PAIRS=5              pairs of runs per number in flight; each waits for a time step of 30 s
#   IN_FLIGHT="1 32 256" logins in flight
#   STORE=memory         where FreeRADIUS notes used passcodes: memory or postgresql
#   NODES=1              with 3, PostgreSQL has a synchronous standby
#   REQUESTS=60000       logins per run, or 20000 with PostgreSQL; a fifth of it with one in flight
#   USERS=100000         must exceed REQUESTS and what the warm-up takes
#   SHAPE=totp-once      what FreeRADIUS does with used passcodes: totp or totp-once (lib/freeradius.sh)
#   FREERADIUS_THREADS=4 or 16 with PostgreSQL
#   PORTS=28120          the first of the ports on loopback: one, and three for each node
compares=yes
source "$(dirname "$0")/lib/common.sh"
users=${USERS:-100000}
nodes=${NODES:-1}
freeradius_port=${PORTS:-28120}
first_port=$((freeradius_port + 1))

source "$bench/lib/freeradius.sh"
source "$bench/lib/nodes.sh"
source "$bench/lib/postgresql.sh"
trap 'freeradius_stop; postgresql_stop; stop_all' EXIT

# The users have no password. Each server has its own file of them, because the generator notes beside it which passcodes are used.
make_users() { "$watchword" bench users --count "$users" --kind totp "$@"; }
for name in "${names[@]}"; do
    use_cluster "$name"
    start_nodes
    make_users > "$dir/$name.csv"
    import_users "$dir/$name.csv"
    add_client
done
make_users > "$dir/FreeRADIUS.csv"
freeradius_choose_store "$dir/FreeRADIUS.csv" "$nodes"
requests=${REQUESTS:-60000}
# Both runs of a pair must fit into one time step.
[ -z "$POSTGRESQL" ] || requests=${REQUESTS:-20000}
freeradius_configure "$dir" "$freeradius_port" "$(cat "$dir/secret")" "${SHAPE:-totp-once}"
make_users --format freeradius > "$dir/raddb/users"
freeradius_start "$dir" "$freeradius_port"

measure() {
    local options=(--in-flight "$in_flight" --requests "$count" --warm-up 200ms)
    [ "$turn" -gt 1 ] || options+=(--align-step)
    if [ "$1" = "$freeradius" ]; then
        load_radius --server "127.0.0.1:$freeradius_port" --users-file "$dir/FreeRADIUS.csv" "${options[@]}"
    else
        use_cluster "$1"
        load_nodes --users-file "$dir/$1.csv" "${options[@]}"
    fi
    rates
}

work='passcode only'
[ "$nodes" = 1 ] || work+=", $nodes nodes"
for in_flight in ${IN_FLIGHT:-1 32 256}; do
    count=$requests
    [ "$in_flight" -gt 1 ] || count=$((requests / 5))
    take_turns "$in_flight in flight" measure "$freeradius" "${names[@]}"
    report_rates "$in_flight in flight" "$work, $in_flight in flight" "$freeradius" "${names[@]:1}"
done
