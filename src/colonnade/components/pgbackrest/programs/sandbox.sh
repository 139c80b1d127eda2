#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Sourced by programs that restore a copy of the database beside the running one.
. "${0%/*}/settings"
name_copy() { FOLDER=/var/lib/postgresql/$1 UNIT=colonnade-$1 SOCKET=/run/colonnade-$1; }
as_postgres() { setpriv --reuid=postgres --regid=postgres --init-groups "$@"; }
ask() { as_postgres psql -h "$SOCKET" -d postgres -Atqc "$1"; }
# A standby must allow as many of each as the primary did.
control() { as_postgres "$BIN/pg_controldata" "$FOLDER" | sed -n "s/^$1 setting: *//p"; }

remove_copy() {
    systemctl stop "$UNIT" 2>/dev/null || true
    rm -rf "$FOLDER"
}

# restore_copy OPTIONS: of pgBackRest, which say to which moment.
restore_copy() {
    size=$(du -sB1 "$DATA" | cut -f 1) free=$(df --output=avail -B1 /var/lib/postgresql | tail -n 1)
    if [ "$free" -lt $((size * 5 / 4)) ]; then
        echo "the copy needs $((size * 5 / 4 / 1000000)) MB, and $((free / 1000000)) MB are free"
        return 1
    fi
    install -d -o postgres -g postgres -m 700 "$FOLDER"
    # With archiving on, the copy would write its own WAL into the site's archive.
    as_postgres pgbackrest --stanza="$STANZA" --pg1-path="$FOLDER" --archive-mode=off "$@" restore
}

# start_copy [OPTIONS]: of postgres. A subscription in the copy would take the rows that are meant for the site.
start_copy() {
    # The site comes first.
    systemd-run --quiet --collect --unit="$UNIT" --uid=postgres --gid=postgres --nice=10 -p CPUWeight=20 -p IOWeight=20 \
        -p RuntimeDirectory="${SOCKET#/run/}" -p KillSignal=SIGINT "$BIN/postgres" -D "$FOLDER" -c listen_addresses= \
        -c unix_socket_directories="$SOCKET" -c hba_file="$HBA" -c ssl=off -c archive_mode=off \
        -c shared_buffers=64MB -c primary_conninfo= -c primary_slot_name= -c synchronous_standby_names= -c fsync=off \
        -c shared_preload_libraries="$PRELOAD" -c cron.launch_active_jobs=off -c max_logical_replication_workers=0 \
        -c max_connections="$(control max_connections)" -c max_worker_processes="$(control max_worker_processes)" \
        -c max_wal_senders="$(control max_wal_senders)" -c max_prepared_transactions="$(control max_prepared_xacts)" \
        -c max_locks_per_transaction="$(control max_locks_per_xact)" "$@"
}

# await_copy QUESTION ANSWER: until the copy gives this answer. Fails when it has ended.
await_copy() {
    until [ "$(ask "$1" 2>/dev/null)" = "$2" ]; do
        systemctl is-active --quiet "$UNIT" || { journalctl -u "$UNIT" -o cat -n 5 --no-pager; return 1; }
        sleep 0.2
    done
}
