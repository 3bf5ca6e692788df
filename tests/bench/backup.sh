#!/usr/bin/env bash
# What the continuous backup costs sign-ins, and how fast a restore is.
#
#   tests/bench/backup.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# The cases take turns. Prints medians, and the median of the pairs' ratios.
#
# cost: sign-ins with the backup on, beside off. Each run has a new cluster.
# faults: the same with a backup folder that hangs or is full, beside a healthy one. The folder is a file system of its own, which
#   needs root. If the script is killed while the folder hangs, run `fsfreeze --unfreeze` on it.
# restore: one node writes a base of USERS users, and ENTRIES later entries. It takes no snapshot meanwhile, so a restart after
#   `kill -9` replays the same entries as a restore. Both times run until the node is ready. Memory is the peak of the resident set.
#
# Environment:
#   PARTS="cost faults restore"
#   PAIRS=5
#   NODES=3               for cost and faults
#   USERS=100000
#   ENTRIES=1000000
#   SECONDS_EACH=10       of each run with sign-ins
#   PAUSE=10              seconds after a base, in which the node verifies it
#   PORTS=29200           the first of the ports on loopback: three for each node
# shellcheck source=lib/common.sh
source "$(dirname "$0")/lib/common.sh"
users=${USERS:-100000}
entries=${ENTRIES:-1000000}
nodes=${NODES:-3}
first_port=${PORTS:-29200}
kind=hotp

# shellcheck source=lib/nodes.sh
source "$bench/lib/nodes.sh"
share=$dir/share

clean_up() {
    if mountpoint --quiet "$share"; then
        # It fails if the folder does not hang.
        fsfreeze --unfreeze "$share" 2> /dev/null || true
        umount --lazy "$share"
    fi
    stop_all
}
trap clean_up EXIT

# A new recovery key starts a new base.
write_base() {
    printf 'the recovery key of the benchmark\n' > "$dir/recovery.key"
    on 1 backup-schedule set --passphrase-file "$dir/recovery.key" > /dev/null
    sleep "${PAUSE:-10}"
}

new_cluster() {
    start_nodes
    add_users
    rm -f "$dir/users.csv.counters"
}

delete_cluster() {
    local node
    for node in "${!pids[@]}"; do crash "$node"; done
    rm -rf "${dir:?}"/[0-9]*
}

load() {
    load_nodes --users-file "$dir/users.csv" --in-flight 256 --seconds "${SECONDS_EACH:-10}"
    rates
}

# with_backup watchword|off
with_backup() {
    new_cluster
    write_base
    [ "$1" = watchword ] || on 1 backup-schedule stop --yes > /dev/null
    load
    delete_cluster
}

part_cost() {
    take_turns cost with_backup watchword off
    report_rates cost 'sign-ins with the backup on, beside off' off
}

fill_share() {
    local free
    free=$(df --output=avail --block-size=1 "$share" | tail -n 1)
    fallocate --length "$((free * 99 / 100))" "$share/filler"
    # This ends with an error when nothing is left.
    cat /dev/zero >> "$share/filler" 2> /dev/null || true
}

# with_folder watchword|hanging|full
with_folder() {
    local -x WATCHWORD_BACKUP_DIR=$share/backups
    new_cluster
    write_base
    case $1 in
    hanging) fsfreeze --freeze "$share" ;;
    full) fill_share ;;
    esac
    load
    [ "$1" != hanging ] || fsfreeze --unfreeze "$share"
    delete_cluster
    rm -rf "$share/backups" "$share/filler"
}

part_faults() {
    [ "$(id -u)" = 0 ] || fail 'the part faults needs root; PARTS="cost restore" leaves it out'
    mkdir "$share"
    truncate --size 4G "$dir/share.img"
    mkfs.ext4 -q -m 0 "$dir/share.img"
    mount -o loop "$dir/share.img" "$share"
    take_turns faults with_folder watchword hanging full
    report_rates faults 'sign-ins with a healthy backup folder, beside a faulty one' hanging full
}

metric() { metrics 1 | awk -v name="$1" '$1 == name { printf "%d\n", $2 }'; }
peak_kilobytes() { awk '/^VmHWM/ { print $2 }' "/proc/${pids[$1]}/status"; }

# Leaves node 1 killed, and a copy of its backup folder in "$dir/folder".
write_entries() {
    local base
    export WATCHWORD_RAFT__SNAPSHOT_AFTER=100
    new_cluster
    # A restart must not replay the import.
    load_nodes --users-file "$dir/users.csv" --in-flight 1 --requests 200 --warm-up 0s
    write_base
    stop 1
    WATCHWORD_RAFT__SNAPSHOT_AFTER=100000000
    serve 1
    until_serving 1 0.1
    base=$(metric watchword_raft_applied_index)
    load_nodes --users-file "$dir/users.csv" --in-flight 256 --requests "$entries" --warm-up 0s
    written=$(metric watchword_raft_applied_index)
    # The journal is synced every second.
    sleep 3
    echo "$users users and $((written - base)) later entries; the running node took $(($(peak_kilobytes 1) / 1000)) MB"
    crash 1
    cp -a "$dir/1/data-backups" "$dir/folder"
    # A restore waits some seconds to see whether a journal that has just changed still grows.
    find "$dir/folder" -type f -exec touch --date '1 minute ago' {} +
}

# Creates node 2, and prints the kilobytes of the command's peak.
restore() {
    local reached
    rm -rf "${dir:?}/2"
    configure 2
    /usr/bin/time --format %M --output "$dir/peak" "$watchword" restore "$dir/folder" --lost-nodes all --stopped-at now \
        --passphrase-file "$dir/recovery.key" --config "$dir/2/watchword.toml" > "$dir/restore.log" 2>&1 || fail "$(cat "$dir/restore.log")"
    reached=$(grep -oP 'restored up to .*log entry \K\d+' "$dir/restore.log")
    [ "$reached" -ge "$written" ] || fail "the restore has reached entry $reached of $written"
    cat "$dir/peak"
}

# come_back watchword|restart: by a restore, or by a restart. Prints seconds and megabytes.
come_back() {
    local begun=$EPOCHREALTIME node=1 command_peak=0
    if [ "$1" = watchword ]; then
        node=2
        command_peak=$(restore)
    fi
    serve "$node"
    until_serving "$node" 0.03
    awk -v begun="$begun" -v now="$EPOCHREALTIME" -v command="$command_peak" -v node="$(peak_kilobytes "$node")" \
        'BEGIN { printf "%.2f %.0f\n", now - begun, (command > node ? command : node) * 1.024e-3 }'
    crash "$node"
}

part_restore() {
    local nodes=1 written
    [ -x /usr/bin/time ] || fail 'the part restore needs GNU time: apt-get install time'
    write_entries
    take_turns restore come_back watchword restart
    printf '\nrestore: %.1f s and %.0f MB; restart: %.1f s and %.0f MB\n' "$(median 1 "$dir/restore.watchword")" \
        "$(median 2 "$dir/restore.watchword")" "$(median 1 "$dir/restore.restart")" "$(median 2 "$dir/restore.restart")"
    awk -v time="$(ratio restore 1 restart)" -v memory="$(ratio restore 2 restart)" \
        'BEGIN { printf "a restore has %.2f of the rate of a restart, and %.2f of its memory\n", 1 / time, memory }'
    unset WATCHWORD_RAFT__SNAPSHOT_AFTER
    delete_cluster
}

for part in ${PARTS:-cost faults restore}; do
    declare -F "part_$part" > /dev/null || fail "PARTS has cost, faults and restore, not $part"
    "part_$part"
done
