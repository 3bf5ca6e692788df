# Slow disks and slow processors for nodes, for the scripts that source this file after nodes.sh.
#
# Start the nodes with LD_PRELOAD=$slow_sync. Call end_handicaps before the script ends.
# shellcheck shell=bash
# shellcheck disable=SC2154 # nodes.sh sets dir

slow_sync=$dir/slow_sync.so
# The delay is the length of a file, so that a sync costs only one more system call while there is none.
cc -shared -fPIC -x c -o "$slow_sync" - <<SOURCE
#define _GNU_SOURCE
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
static void delay(void) { struct stat file; if (stat("$dir/sync_ms", &file) == 0) usleep(file.st_size * 1000); }
int fsync(int fd) { delay(); return syscall(SYS_fsync, fd); }
int fdatasync(int fd) { delay(); return syscall(SYS_fdatasync, fd); }
SOURCE

# delay_syncs MILLISECONDS: of all nodes.
delay_syncs() { truncate --size "$1" "$dir/sync_ms"; }

cgroups=/sys/fs/cgroup
[ -e "$cgroups/cgroup.controllers" ] || cgroups+=/cpu
limited=$cgroups/watchword-bench-$$

# limit_processor PID PERCENT: of one core. It needs root.
limit_processor() {
    mkdir "$limited" || fail "cannot create the cgroup $limited; run this as root"
    if [ -e "$limited/cpu.max" ]; then
        echo "$(($2 * 1000)) 100000" > "$limited/cpu.max"
    else
        echo "$(($2 * 1000))" > "$limited/cpu.cfs_quota_us"
    fi
    echo "$1" > "$limited/cgroup.procs"
}

end_handicaps() {
    local pid
    rm -f "$dir/sync_ms"
    [ -d "$limited" ] || return 0
    while read -r pid; do echo "$pid" > "$cgroups/cgroup.procs"; done < "$limited/cgroup.procs"
    rmdir "$limited"
}
