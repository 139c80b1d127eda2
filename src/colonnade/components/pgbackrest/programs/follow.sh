#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# The database of a site that stands by: docs/design/standby.md.
# follow restore: replaces the data by the partner's newest backup. Data with commits of its own is exported first.
# follow run: is the PostgreSQL that replays the partner's archive.
# follow checkpoint: lets it write what it has replayed.
# follow promote TIMELINE, follow replica: end that, and leave data for the next primary or for a replica.
# follow last-wal: on a former primary, archives the rest of the WAL, and prints the timeline and where its commits end.
set -eu
. "${0%/*}/alone"
# This site's own folder of the bucket may have timelines that the partner never knew.
OWN_TIMELINE=$STANDBY_STATE/own-timeline

note() { echo "${2-}" >"$1" && sync "$1" "$STANDBY_STATE"; }
own() { as_postgres pgbackrest --config="$OWN_CONFIG" "$@"; }
is_ready() { "$BIN/pg_isready" -q -h "$DATA"; }

# A replica replays all the WAL that it has, and no more.
end_recovery() {
    note "$FROZEN"
    [ ! -e "$DATA/standby.signal" ] || mv "$DATA/standby.signal" "$DATA/recovery.signal"
    rm -f "$DATA/postmaster.pid"
    [ ! -e "$DATA/recovery.signal" ] || recover "$@"
}

export_databases() {
    folder=$EXPORTS/$(date -u +%Y-%m-%dT%H%M%SZ)
    rm -rf "$EXPORTS"/*.part
    install -d -o postgres -g postgres -m 700 "$EXPORTS" "$folder.part"
    end_recovery -c recovery_target_timeline=latest
    become_postgres -c autovacuum=off -c max_locks_per_transaction=4096 \
        -c max_prepared_transactions="$(control "max_prepared_xacts setting")" &
    postmaster=$!
    trap 'kill -INT $postmaster' EXIT
    await_replay $postmaster is_ready || fail "the former database does not start, so it cannot be exported"
    databases=$(as_postgres psql -AtqX -h "$DATA" -c "SELECT datname FROM pg_database WHERE NOT datistemplate AND oid <> 5")
    for database in $databases; do
        echo "progress: exports $database"
        as_postgres pg_dump -h "$DATA" --format=custom --file="$folder.part/$database.dump" "$database"
    done
    kill -INT $postmaster
    trap - EXIT
    await_replay $postmaster false || true
    mv "$folder.part" "$folder"
    sync "$EXPORTS"
}

restore() {
    choice=$(as_postgres "${0%/*}/choose-backup" "$STANZA" --whole)
    echo "$choice" | tail -n +2
    histories=$(own repo-ls --recurse --filter='\.history$' "archive/$STANZA")
    note "$OWN_TIMELINE" "$(echo "$histories" | sed 's,.*/,,; s/\..*//' | sort | tail -n 1)"
    rm -f "$FOLLOWS"
    systemctl stop "$FOLLOWER"
    [ ! -e "$DATA/PG_VERSION" ] || [ -e "$DISPENSABLE" ] || export_databases
    note "$DISPENSABLE"
    (cd / && as_postgres mkdir -p "$DATA" && chmod 700 "$DATA")
    rm -f "$DATA/postmaster.pid" "$FROZEN" "$STANDBY_STATE/replayed"
    restore_files --delta --type=standby --target-timeline=current --set="$(echo "$choice" | awk '{ print $2; exit }')"
    # After a takeover they would make a replica read this site's own archive, and Patroni take the partner's settings.
    as_postgres sed -i '/^restore_command\|^recovery_target/d' "$DATA/postgresql.auto.conf"
    rm -f "$DATA/patroni.dynamic.json"
    note "$FOLLOWS"
    systemctl start "$FOLLOWER"
}

# It can be asked only while it allows as much of each limit as the partner's primary did.
run() {
    become_postgres -c hot_standby=on -c unix_socket_directories="$FOLLOWER_SOCKETS" -c hba_file="$DATA/pg_hba.conf" \
        -c primary_conninfo= -c primary_slot_name= -c recovery_target_timeline=latest -c recovery_min_apply_delay=0 \
        -c wal_retrieve_retry_interval=10s -c max_connections="$(control "max_connections setting")" \
        -c max_worker_processes="$(control "max_worker_processes setting")" \
        -c max_wal_senders="$(control "max_wal_senders setting")" \
        -c max_prepared_transactions="$(control "max_prepared_xacts setting")" \
        -c max_locks_per_transaction="$(control "max_locks_per_xact setting")"
}

stop_following() {
    rm -f "$DISPENSABLE" "$FOLLOWS"
    sync "$STANDBY_STATE"
    systemctl stop "$FOLLOWER"
}

# PostgreSQL takes the first timeline without a history file, and that must be new in this site's own folder too.
promote() {
    stop_following
    for taken in $(seq $(($1 + 1)) $((0x0$(cat "$OWN_TIMELINE")))); do
        as_postgres touch "$DATA/pg_wal/$(printf %08X "$taken").history"
    done
    end_recovery -c recovery_target_timeline="$1"
    as_postgres touch "$FULL_DUE"
}

# A clean shutdown ends the last segment, and then writes only its checkpoint, behind a page header of 40 bytes.
last_wal() {
    [ ! -e "$DATA/standby.signal" ] || exit 0
    cd "$DATA"
    [ "$(control "Database cluster state")" = "shut down" ] ||
        as_postgres "$BIN/postgres" --single -D "$DATA" -c archive_command= postgres </dev/null >&2
    for ready in pg_wal/archive_status/*.ready; do
        [ -e "$ready" ] || continue
        own --stanza="$STANZA" --no-archive-async archive-push "$DATA/pg_wal/$(basename "$ready" .ready)" >&2
        mv "$ready" "${ready%.ready}.done"
    done
    checkpoint=$(control "Latest checkpoint location")
    echo "$(control "Latest checkpoint's TimeLineID") $(((0x${checkpoint%/*} << 32 | 0x${checkpoint#*/}) - 40))"
}

[ -e "$STANDS_BY" ] || fail "this site serves"
[ "$1" = run ] || require_no_patroni
case $1 in
restore) restore ;;
run) run ;;
checkpoint) as_postgres psql -qX -h "$FOLLOWER_SOCKETS" -c CHECKPOINT ;;
promote) promote "$2" ;;
replica) stop_following ;;
last-wal) last_wal ;;
esac
