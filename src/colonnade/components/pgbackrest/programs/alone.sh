#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Sourced by programs that run PostgreSQL on this server's own data, while Patroni is stopped.
. "${0%/*}/replay"
# shellcheck disable=SC2034
FOLDER=$DATA
# Only this limit matters to replay, and only if the WAL has prepared transactions.
prepared=0

require_no_patroni() { ! systemctl --quiet is-active patroni || fail "Patroni runs"; }

# The state alone says nothing before recovery has ended: it is that of the backup.
is_promoted() { [ ! -e "$DATA/recovery.signal" ] && [ "$(control "Database cluster state")" = "in production" ]; }

# become_postgres [OPTIONS]: replaces this process by PostgreSQL.
# It runs alone: nobody can connect, and no replica has to confirm a commit. What it would archive is left to the primary:
# with a lost server that takes minutes.
# A promotion writes the limits into the WAL, and a replica that allows less stops there. So they are Patroni's lowest.
become_postgres() {
    [ "$(id -u)" != 0 ] || as="setpriv --reuid=postgres --regid=postgres --init-groups"
    exec ${as-} "$BIN/postgres" -D "$DATA" -c listen_addresses= \
        -c unix_socket_directories="$DATA" -c hba_file="$HBA" -c hot_standby=off -c ssl=off -c archive_command= \
        -c restore_command="${0%/*}/fetch-wal get $DATA $SPOOL %f %p" -c update_process_title=on \
        -c synchronous_standby_names= -c shared_preload_libraries="$PRELOAD" -c cron.launch_active_jobs=off \
        -c max_logical_replication_workers=0 -c shared_buffers="$SHARED_BUFFERS" -c huge_pages=try \
        -c max_connections=25 -c superuser_reserved_connections=0 -c reserved_connections=0 -c max_worker_processes=2 \
        -c max_wal_senders=3 -c max_locks_per_transaction=32 -c max_prepared_transactions="$prepared" "$@"
}

# run_postgres [OPTIONS]: runs PostgreSQL until it is promoted, or has shut down at the target. Fails if it ends otherwise.
run_postgres() {
    become_postgres "$@" &
    postmaster=$!
    trap 'kill -QUIT $postmaster' EXIT
    ! await_replay $postmaster is_promoted || kill -INT $postmaster
    # The last checkpoint.
    await_replay $postmaster false || true
    trap - EXIT
    wait $postmaster
}

# recover [OPTIONS]: as run_postgres, with as many prepared transactions as the WAL demands.
recover() {
    until run_postgres "$@"; do
        demanded=$(control "max_prepared_xacts setting")
        [ "$demanded" -gt "$prepared" ] || fail "PostgreSQL has ended before the target"
        prepared=$demanded
    done
}
