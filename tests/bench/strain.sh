#!/usr/bin/env bash
# Three nodes in a storm of sign-ins, and on slow disks.
#
#   tests/bench/strain.sh [PATH/TO/watchword [EARLIER/watchword…]]     otherwise target/dist/watchword
#
# A storm is named FRONT or FRONT+HANDICAP. The front is radius or rest. With slow-leader, the leader gets a quarter of a core, which needs
# root. With slow-disks, each sync takes 200 ms. The script measures the peak under that handicap, and then starts sign-ins at three times
# that rate. A client waits three seconds, in which RADIUS sends three copies. Then runs of one second with 256 in flight follow, until
# one reaches 0.8 of that rate before the storm. The generator has the first core to itself.
#
# In the case `failover`, each sync takes SYNC_MS. Twenty users sign in, one a second, at gateways that wait 15 s. Then the leader is killed,
# and twenty more sign in. It needs radclient and oathtool.
#
# Environment:
#   CASES="radius rest radius+slow-leader rest+slow-leader radius+slow-disks rest+slow-disks failover"
#   PAIRS=5              each starts a new cluster for each program
#   SECONDS_EACH=5       how long a storm is measured, after 3 s in which the retransmissions build up
#   SYNC_MS=2000
#   USERS=250000         must exceed the sign-ins that start in 3.5 s
#   PORTS=28950          the first of twelve ports on loopback
# shellcheck disable=SC2034 # the libraries read them
compares=yes
# shellcheck source=tests/bench/lib/common.sh
source "$(dirname "$0")/lib/common.sh"
nodes=3
first_port=${PORTS:-28950}
read -ra cases <<< "${CASES:-radius rest radius+slow-leader rest+slow-leader radius+slow-disks rest+slow-disks failover}"

# shellcheck source=tests/bench/lib/nodes.sh
source "$bench/lib/nodes.sh"
# shellcheck source=tests/bench/lib/handicap.sh
source "$bench/lib/handicap.sh"
trap 'end_handicaps; stop_all' EXIT

[ "$(nproc)" -gt 1 ] || fail "it needs two cores"
ulimit -n "$(ulimit -Hn)"
with_https

# start_cluster USERS: with `program`.
start_cluster() {
    rm -rf "${dir:?}"/{1,2,3} "$dir"/*.counters
    "$watchword" bench users --count "$1" --kind hotp > "$dir/flood.csv"
    # A few users suffice outside the storm, and load faster.
    "$watchword" bench users --count 5000 --kind hotp --prefix usual --seed 2 > "$dir/usual.csv"
    tail -n +2 "$dir/usual.csv" | cat "$dir/flood.csv" - > "$dir/users.csv"
    LD_PRELOAD=$slow_sync start_nodes
    import_users "$dir/users.csv"
    add_client
    {
        # The generator skips the passcodes of sign-ins that got no answer.
        on 1 settings set hotp.look_ahead 100
        on 1 application add sdk programs --first-factor none
        on 1 key add programs > "$dir/api.key"
    } > "$dir/client.log" 2>&1
}

gauge() { metrics "$1" | awk -v name="$2" '$1 == name { print $2 }'; }
term() { for node in "${!pids[@]}"; do gauge "$node" watchword_raft_term; done | sort -n | tail -n 1; }
leader() {
    local node
    while true; do
        for node in "${!pids[@]}"; do
            [ "$(gauge "$node" watchword_is_leader)" != 1 ] || { echo "$node"; return; }
        done
        sleep 0.2
    done
}

# load USERS ARGUMENT…: at `front`. An overloaded cluster may answer nothing, which is a result, too.
load() {
    local node target=(radius --secret-file "$dir/secret")
    [ "$front" = radius ] || target=(sdk --ca-file "$dir/server.pem" --key-file "$dir/api.key" --timeout 3s)
    for node in $(members); do
        if [ "$front" = radius ]; then
            target+=(--server "127.0.0.1:$(radius_port "$node")")
        else
            target+=(--server "https://127.0.0.1:$(https_port "$node")")
        fi
    done
    taskset --cpu-list 0 "$watchword" bench "${target[@]}" --users-file "$dir/$1.csv" --format json "${@:2}" \
        > "$dir/run.json" 2> "$dir/run.log" || cat "$dir/run.log" >&2
    [ "$(field rejects)" = 0 ] || fail "$case: no result, or valid passcodes were rejected"
}

probe() { load usual --in-flight 256 --seconds 1 --warm-up 500ms; }
calculate() { awk "BEGIN { print $1 }"; }

# Prints the peak, the load and the answers as shares of it, the p99 in ms, the new terms, and the seconds until the cluster has recovered.
storm() {
    local front=${case%+*} in_flight=256 first usual peak rate p99 figures ended
    case ${case#"$front"} in
    '') ;;
    +slow-leader) limit_processor "${pids[$(leader)]}" 25 ;;
    +slow-disks)
        delay_syncs 200
        # With fewer, the disks would set the peak, and three times that would overload nothing.
        in_flight=1500
        ;;
    *) fail "no case $case" ;;
    esac
    first=$(term)
    load usual --in-flight 256 --seconds 2
    # On slow disks, so short a run misses a good part of its last commits. It compares only with its like.
    probe
    usual=$(field per_second)
    # With the storm's users: a few would stay in the processor's cache, and be faster.
    load flood --in-flight "$in_flight" --seconds 3
    peak=$(field per_second)
    rate=$(calculate "int(3 * $peak)")
    load flood --rate "$rate" --in-flight "$((rate * 7 / 2))" --warm-up 3s --seconds "${SECONDS_EACH:-5}"
    ended=$SECONDS
    p99=$(field p99)
    figures="$peak $(calculate "$(field logins) / $(field seconds) / $peak, $(field per_second) / $peak, ${p99:-0} / 1000")"
    until probe; [ "$(calculate "($(field per_second) >= 0.8 * $usual)")" = 1 ]; do
        ((SECONDS - ended < 30)) || break
    done
    echo "$figures $(($(term) - first)) $((SECONDS - ended))"
    end_handicaps
}

# twenty FIRST: prints how many of twenty users are accepted, from this line of the users' file on.
twenty() {
    local name key number=0 live=("${!pids[@]}")
    while IFS=, read -r name key _; do
        number=$((number + 1))
        echo "User-Name = $name, User-Password = $(oathtool --hotp --base32 "$key"), Message-Authenticator = 0x00" |
            radclient -t 5 -r 3 -S "$dir/secret" "127.0.0.1:$(radius_port "${live[number % ${#live[@]}]}")" auth 2>&1 &
        sleep 1
    done < <(sed -n "$1,+19p" "$dir/flood.csv") | awk '/Received Access-Accept/ { count++ } END { print count + 0 }'
}

# Prints the accepted sign-ins and the new terms, before and after the leader's death. The cluster is of no use afterwards.
failover() {
    local first steady second
    first=$(term)
    delay_syncs "${SYNC_MS:-2000}"
    steady=$(twenty 2)
    second=$(term)
    crash "$(leader)"
    echo "$steady $((second - first)) $(twenty 22) $(($(term) - second))"
    end_handicaps
}

taskset --pid --cpu-list "1-$(($(nproc) - 1))" $$ > /dev/null
order=("${names[@]}")
for pair in $(seq "${PAIRS:-5}"); do
    for name in "${order[@]}"; do
        program=${program_of[$name]}
        for case in "${cases[@]}"; do
            if [ "$case" = failover ]; then
                stop "${!pids[@]}"
                start_cluster 40
                failover >> "$dir/$case.$name"
                stop "${!pids[@]}"
            else
                [ "${#pids[@]}" -gt 0 ] || start_cluster "${USERS:-250000}"
                storm >> "$dir/$case.$name"
            fi
            echo "$case, pair $pair, $name: $(tail -n 1 "$dir/$case.$name")" >&2
        done
        stop "${!pids[@]}"
    done
    order=("${order[@]:1}" "${order[0]}")
done

printf '\n%-20s %-12s %8s %6s %9s %8s %10s %12s\n' CASE PROGRAM 'PEAK /s' LOAD ANSWERED 'P99 ms' ELECTIONS 'RECOVERED s'
for case in "${cases[@]}"; do
    for name in "${names[@]}"; do
        mapfile -t medians < <(for column in {1..6}; do median "$column" "$dir/$case.$name"; done)
        if [ "$case" = failover ]; then
            printf '%-20s %-12s %.0f of 20 accepted, %.0f elections; without the leader %.0f of 20, %.0f elections\n' \
                "$case" "$name" "${medians[@]:0:4}"
        else
            printf '%-20s %-12s %8.0f %6.2f %9.2f %8.0f %10.0f %12.0f\n' "$case" "$name" "${medians[@]}"
        fi
    done
done
