#!/usr/bin/env bash
# One durable node with many users: how soon it is back after `kill -9`, how long a large import takes, and its memory and disk then.
#
#   tests/bench/scale.sh [PATH/TO/watchword [EARLIER/watchword…]]     otherwise target/dist/watchword
#
# The programs take turns, and only one runs at a time. Each has its default settings, and each run begins with a fresh copy of data
# that the same program has written. Prints medians, and the median of the pairs' ratios.
#
# restart: USERS users log in at least LOGINS times, then the node is killed under load. The time runs from the next start until a
#   login is accepted; the files are in the page cache. A kill just after a snapshot would flatter a program. So the logins go on until
#   the node has LOGINS entries to replay. If it takes snapshots more often, they go on until it has nine tenths of the entries
#   between its last two snapshots. Either way it is killed near its worst moment.
# import: MORE_USERS join the USERS users, each with a token. Memory is the resident set after a pause, and its peak since the start.
#
# Environment:
#   PARTS="restart import"
#   PAIRS=5
#   USERS=100000
#   LOGINS=360000         nine tenths of `[raft] snapshot_after` in release 0.1.0
#   MORE_USERS=900000
#   PAUSE=10              seconds after the import, in which snapshots end and the allocator returns memory
#   PORTS=28960           the first of the ports on loopback: three for each program
compares=yes
source "$(dirname "$0")/lib/common.sh"
users=${USERS:-100000}
logins=${LOGINS:-360000}
more_users=${MORE_USERS:-900000}
nodes=1
first_port=${PORTS:-28960}

source "$bench/lib/nodes.sh"

since() { awk -v begun="$1" -v now="$EPOCHREALTIME" 'BEGIN { printf "%.3f", now - begun }'; }

# keep_data STATE, restore_data STATE: of the node, which does not run. It would refuse data that is older than its backups.
keep_data() {
    # Earlier releases have no backup folder.
    mkdir -p "$dir/$first_node/$1" "$dir/$first_node/data-backups"
    mv "$dir/$first_node"/data{,-backups} "$dir/$first_node/$1"
}
restore_data() {
    rm -rf "$dir/$first_node"/data{,-backups}
    cp -a "$dir/$first_node/$1/." "$dir/$first_node"
    # Otherwise the node's first sync would wait for the copy.
    sync --file-system "$dir"
}

start_from() {
    restore_data "$1"
    serve_copy "$first_node"
    until_serving "$first_node" 0.1
}

prepare() {
    start_nodes
    import_users "$dir/users.csv"
    import_users "$dir/probe.csv"
    add_client
    stop "$first_node"
    keep_data prepared
}

# The indexes of the last entry that is applied, and of the latest snapshot.
position() {
    metrics "$first_node" | awk '$1 == "watchword_raft_applied_index" { applied = $2 } $1 == "watchword_raft_snapshot_index" { snapshot = $2 }
        END { printf "%d %d\n", applied, snapshot; exit !applied }' || fail "the node does not answer: $(cat "$dir/$first_node/serve.log")"
}

# kill_under_load NAME
declare -A applied_by
kill_under_load() {
    local now begun applied snapshot previous=0 goal=$logins is_last_stretch=
    start_from prepared
    now=$(position)
    begun=${now% *}
    rm -f "$dir/users.csv.counters"
    log_in "$dir/load.json" --users-file "$dir/users.csv" --in-flight 256 --seconds 3600 &
    pids[0]=$!
    while :; do
        kill -0 "${pids[0]}" || { cat "$dir/load.json.log" >&2; exit 1; }
        now=$(position)
        read -r applied snapshot <<< "$now"
        if [ "$snapshot" != "$previous" ]; then
            goal=$(((snapshot - previous) * 9 / 10))
            goal=$((goal < logins ? goal : logins)) previous=$snapshot
        fi
        # Kill it just when it reaches the goal. Later, its next snapshot may be on disk already, and nothing is left to replay.
        if [ $((applied - snapshot)) -lt "$goal" ]; then
            [ $((applied - begun)) -lt "$logins" ] || is_last_stretch=yes
        elif [ -n "$is_last_stretch" ]; then
            break
        fi
        sleep 0.02
    done
    crash "$first_node"
    crash 0
    keep_data killed
    applied_by[$1]=$applied
    echo "$1 is killed after $((applied - begun)) logins, with $((applied - snapshot)) entries to replay"
}

# Prints seconds.
restart() {
    local begun now
    use_cluster "$1"
    restore_data killed
    rm -f "$dir/probe.csv.counters"
    begun=$EPOCHREALTIME
    serve_copy "$first_node"
    until_serving "$first_node" 0.03
    load_nodes --users-file "$dir/probe.csv" --in-flight 1 --requests 1 --warm-up 0s --timeout 60s
    since "$begun"
    echo
    now=$(position)
    [ "$(field accepts)" = 1 ] || fail "$1 lets nobody in after the restart"
    [ "${now% *}" -gt "${applied_by[$1]}" ] || fail "$1 has lost entries: it is at ${now% *}, and was at ${applied_by[$1]}"
    crash "$first_node"
}

# Prints seconds, and megabytes of memory, of its peak and of disk.
import() {
    local begun seconds disk
    use_cluster "$1"
    start_from prepared
    begun=$EPOCHREALTIME
    import_users "$dir/more.csv"
    seconds=$(since "$begun")
    sleep "${PAUSE:-10}"
    cat "/proc/${pids[first_node]}/status" > "$dir/memory"
    crash "$first_node"
    disk=$(du --summarize --block-size=1 "$dir/$first_node/data" | cut -f 1)
    awk -v seconds="$seconds" -v disk="$disk" '/^VmRSS/ { held = $2 } /^VmHWM/ { peak = $2 }
        END { print seconds, held * 1.024e-3, peak * 1.024e-3, disk / 1e6 }' "$dir/memory"
}

# report SERIES COLUMN WORK UNIT
report() {
    local name
    printf '%s: watchword %.1f %s' "$3" "$(median "$2" "$dir/$1.watchword")" "$4"
    for name in "${names[@]:1}"; do
        printf '; %s %.1f %s, ratio %.2f' "$name" "$(median "$2" "$dir/$1.$name")" "$4" "$(ratio "$1" "$2" "$name")"
        pairs "$1" "$2" "$name" | record "$3" "$4" "$name"
    done
    echo
}
with_commas() { sed -E ':again; s/([0-9])([0-9]{3})\b/\1,\2/; t again' <<< "$1"; }

"$watchword" bench users --count "$users" --kind hotp > "$dir/users.csv"
"$watchword" bench users --count 1 --kind hotp --prefix probe --seed 2 > "$dir/probe.csv"
for name in "${names[@]}"; do
    use_cluster "$name"
    prepare
done
for part in ${PARTS:-restart import}; do
    case $part in
    restart)
        for name in "${names[@]}"; do
            use_cluster "$name"
            kill_under_load "$name"
        done
        take_turns restart restart "${names[@]}"
        report restart 1 "back after kill -9, $(with_commas "$users") users" s
        ;;
    import)
        "$watchword" bench users --count "$more_users" --kind hotp --prefix other --seed 3 > "$dir/more.csv"
        take_turns import import "${names[@]}"
        all="$(with_commas $((users + more_users))) users"
        report import 1 "import of $(with_commas "$more_users") users" s
        report import 2 "memory, $all" MB
        report import 3 "peak memory, $all" MB
        report import 4 "disk, $all" MB
        ;;
    *) fail "PARTS has restart and import, not $part" ;;
    esac
done
