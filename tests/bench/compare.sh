#!/usr/bin/env bash
# One durable node and FreeRADIUS side by side: the same users, the same passcodes, the same load generator.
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
#   REQUESTS=60000       logins per run; a fifth of it with one in flight
#   USERS=100000         must exceed REQUESTS and what the warm-up takes
#   SHAPE=totp-once      what FreeRADIUS does with used passcodes: totp or totp-once (lib/freeradius.sh)
#   FREERADIUS_THREADS=4
#   PORTS=28120          the first of the ports on loopback: one, and three for each program
compares=yes
source "$(dirname "$0")/lib/common.sh"
requests=${REQUESTS:-60000}
users=${USERS:-100000}
nodes=1
freeradius_port=${PORTS:-28120}
first_port=$((freeradius_port + 1))

source "$bench/lib/freeradius.sh"
source "$bench/lib/nodes.sh"
trap 'freeradius_stop; stop_all' EXIT

# The users have no password. Each server has its own file of them, because the generator notes beside it which passcodes are used.
make_users() { "$watchword" bench users --count "$users" --kind totp "$@"; }
declare -A port=([FreeRADIUS]=$freeradius_port)
for name in "${names[@]}"; do
    use_cluster "$name"
    start_nodes
    make_users > "$dir/$name.csv"
    import_users "$dir/$name.csv"
    add_client
    port[$name]=$(radius_port "$first_node")
done
make_users > "$dir/FreeRADIUS.csv"
freeradius_configure "$dir" "$freeradius_port" "$(cat "$dir/secret")" "${SHAPE:-totp-once}"
make_users --format freeradius > "$dir/raddb/users"
freeradius_start "$dir" "$freeradius_port"

measure() {
    local align=()
    [ "$turn" -gt 1 ] || align=(--align-step)
    load_radius --server "127.0.0.1:${port[$1]}" --users-file "$dir/$1.csv" --in-flight "$in_flight" --requests "$count" \
        --warm-up 200ms "${align[@]}"
    rates
}

for in_flight in ${IN_FLIGHT:-1 32 256}; do
    count=$requests
    [ "$in_flight" -gt 1 ] || count=$((requests / 5))
    take_turns "$in_flight in flight" measure FreeRADIUS "${names[@]}"
    report_rates "$in_flight in flight" "passcode only, $in_flight in flight" FreeRADIUS "${names[@]:1}"
done
