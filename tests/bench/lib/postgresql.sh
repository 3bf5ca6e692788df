# A PostgreSQL of its own, in which other servers note used passcodes. It listens only on a socket in the folder $POSTGRESQL.
#
#   postgresql_start [standby]    with a standby, a commit also waits until the standby has flushed it
#   postgresql_stop
#
# Commits are as durable as by default. The data fits into the buffers, and no checkpoint falls into a run.
# shellcheck shell=bash

POSTGRESQL=''

# as_postgres PROGRAM ARGUMENT…: PostgreSQL refuses to run as root.
as_postgres() {
    local folders=(/usr/lib/postgresql/*/bin) user=()
    [ "$(id -u)" != 0 ] || user=(setpriv --reuid postgres --regid postgres --init-groups)
    (cd / && "${user[@]}" "${folders[-1]}/$1" "${@:2}")
}

sql() { psql --quiet --no-psqlrc --tuples-only --no-align --set ON_ERROR_STOP=1 --host "$POSTGRESQL" --username postgres "$@"; }

# postgresql_serve NAME PORT: the port only names the socket.
postgresql_serve() {
    as_postgres pg_ctl start --silent --wait --pgdata "$POSTGRESQL/$1" --log "$POSTGRESQL/$1.log" \
        --options "-k $POSTGRESQL -h '' -p $2 -c shared_buffers=256MB -c max_wal_size=4GB -c checkpoint_timeout=1h"
}

postgresql_start() {
    POSTGRESQL=$(mktemp -d)
    [ "$(id -u)" != 0 ] || chown postgres "$POSTGRESQL"
    as_postgres initdb --auth trust --username postgres --pgdata "$POSTGRESQL/primary" > /dev/null
    postgresql_serve primary 5432
    [ "${1:-}" = standby ] || return 0
    as_postgres pg_basebackup --host "$POSTGRESQL" --username postgres --pgdata "$POSTGRESQL/standby" --write-recovery-conf --checkpoint fast
    postgresql_serve standby 5433
    sql --command "ALTER SYSTEM SET synchronous_standby_names = '*'" --command 'SELECT pg_reload_conf()' > /dev/null
    for _ in $(seq 100); do
        [ "$(sql --command 'SELECT sync_state FROM pg_stat_replication')" != sync ] || return 0
        sleep 0.1
    done
    fail "the standby did not become synchronous: $(tail -n 3 "$POSTGRESQL/standby.log")"
}

postgresql_stop() {
    local file
    [ -n "$POSTGRESQL" ] || return 0
    for file in "$POSTGRESQL"/*/postmaster.pid; do
        [ ! -e "$file" ] || as_postgres pg_ctl stop --silent --mode immediate --pgdata "$(dirname "$file")"
    done
    rm -rf "$POSTGRESQL"
    POSTGRESQL=''
}
