#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Sourced by programs that restore a copy of the database beside the running one.
. "${0%/*}/replay"
# The site comes first.
NICE=10
# The status of a program that SIGPIPE has ended.
INTERRUPTED=141
# A standby must allow as many of each as its primary did. After the colon: the name in pg_controldata.
LIMITS="max_connections:max_connections max_worker_processes:max_worker_processes max_wal_senders:max_wal_senders
    max_prepared_transactions:max_prepared_xacts max_locks_per_transaction:max_locks_per_xact"

name_copy() { FOLDER=/var/lib/postgresql/$1 UNIT=colonnade-$1 SOCKET=/run/colonnade-$1 OWN_SPOOL=$SPOOL/$1; }
ask() { as_postgres env PGCONNECT_TIMEOUT=10 psql -X -h "$SOCKET" -d postgres -Atqc "$1"; }

# Two runs would replace each other's copy, and one would report the other's result.
lock_copy() {
    umask=$(umask) && umask 077 && exec 9>"/run/$UNIT.lock" && umask "$umask"
    flock -w 30 9 || fail "another command is making this copy: wait until it has ended"
    # The trap on EXIT must run also when the operator's connection ends.
    trap 'exit $INTERRUPTED' HUP INT PIPE TERM
}

remove_copy() {
    # Without a last checkpoint, which may never come.
    systemctl kill --signal=KILL "$UNIT" 2>/dev/null || true
    systemctl stop "$UNIT" "$UNIT-wal" 2>/dev/null || true
    rm -rf "$FOLDER" "$OWN_SPOOL"
}

# restore_copy OPTIONS: of pgBackRest, which say to which moment.
restore_copy() {
    size=$(du -sB1 "$DATA" | cut -f 1) free=$(df --output=avail -B1 /var/lib/postgresql | tail -n 1)
    [ "$free" -ge $((size * 5 / 4)) ] || fail "the copy needs $((size * 5 / 4 / 1000000)) MB, and $((free / 1000000)) MB are free"
    install -d -o postgres -g postgres -m 700 "$FOLDER" "$OWN_SPOOL"
    # With archiving on, the copy would write its own WAL into the site's archive. A restore empties its spool.
    restore_files --pg1-path="$FOLDER" --archive-mode=off --spool-path="$OWN_SPOOL" --lock-path="$OWN_SPOOL" "$@"
}

# replay_copy COMMAND [OPTIONS]: starts PostgreSQL with these options, and returns when the command succeeds.
replay_copy() {
    is_done=$1
    shift
    as_postgres mkfifo -m 600 "$OWN_SPOOL/request" "$OWN_SPOOL/answer"
    run_unit "$UNIT-wal" "${0%/*}/fetch-wal" serve "$FOLDER" "$OWN_SPOOL"
    for limit in $LIMITS; do
        eval "${limit%:*}=$(as_postgres "$BIN/postgres" -D "$DATA" -C "${limit%:*}")"
    done
    raise_limits || true
    while
        start_copy "$@"
        await_replay "$(systemctl show --value -p MainPID "$UNIT")" is_done_or_paused && has_stopped=yes || has_stopped=
        raise_limits
    do
        # PostgreSQL pauses or ends at a record that raises a limit. That pause looks like the one at the target.
        systemctl stop "$UNIT" 2>/dev/null || true
    done
    [ -n "$has_stopped" ] && "$is_done" || fail "$(journalctl -u "$UNIT" -u "$UNIT-wal" -o cat -n 12 --no-pager)"
    systemctl stop "$UNIT-wal"
}

is_promoted() { [ "$(ask "SELECT pg_is_in_recovery()" 2>/dev/null)" = f ]; }
is_paused() { [ "$(ask "SELECT pg_get_wal_replay_pause_state()" 2>/dev/null)" = paused ]; }
is_done_or_paused() {
    case $(ask "SELECT CASE WHEN pg_is_in_recovery() THEN pg_get_wal_replay_pause_state() ELSE 'promoted' END" 2>/dev/null) in
    paused | promoted) ;;
    *) return 1 ;;
    esac
}

# Raises the variable of each limit to what the WAL has demanded so far, and sets LIMIT_OPTIONS. Fails if none was raised.
raise_limits() {
    is_raised='' LIMIT_OPTIONS=''
    for limit in $LIMITS; do
        name=${limit%:*} demanded=$(control "${limit#*:} setting")
        [ "${demanded:-0}" -le $(($name)) ] || { eval "$name=$demanded" && is_raised=yes; }
        LIMIT_OPTIONS="$LIMIT_OPTIONS --$name=$(($name))"
    done
    [ -n "$is_raised" ]
}

# run_unit NAME [OPTIONS] COMMAND: of systemd-run.
run_unit() {
    systemd-run --quiet --collect --service-type=exec --uid=postgres --gid=postgres --nice=$NICE -p CPUWeight=20 -p IOWeight=20 \
        --unit "$@"
}

# start_copy [OPTIONS]: of postgres. The copy has today's settings: the backup's may name libraries and files that are gone.
# Without connect() no foreign table, dblink or subscription reaches another database, nor the running one by its socket.
start_copy() {
    # shellcheck disable=SC2086
    run_unit "$UNIT" -p RuntimeDirectory="${SOCKET#/run/}" -p KillSignal=SIGINT -p SystemCallFilter=~connect:ENETUNREACH \
        "$BIN/postgres" -D "$FOLDER" -c config_file="$DATA/postgresql.conf" -c listen_addresses= \
        -c unix_socket_directories="$SOCKET" -c hba_file="$HBA" -c ssl=off -c archive_mode=off -c hot_standby=on \
        -c restore_command="${0%/*}/fetch-wal ask $FOLDER $OWN_SPOOL %f %p" -c update_process_title=on \
        -c shared_buffers=64MB -c primary_conninfo= -c primary_slot_name= -c synchronous_standby_names= -c fsync=off \
        -c recovery_min_apply_delay=0 -c cron.launch_active_jobs=off -c max_logical_replication_workers=0 $LIMIT_OPTIONS "$@"
}

# restore_newest [OPTIONS]: makes a promoted copy that has all of the archive. The options are those of postgres.
restore_newest() {
    choice=$(as_postgres "${0%/*}/choose-backup" "$STANZA" --whole)
    echo "$choice" | tail -n +2
    read -r repository label timeline last_segment _ <<END
$choice
END
    restore_copy --repo="$repository" --set="$label" --target-timeline="$timeline" --type=default
    replay_copy is_promoted "$@"
    require_replayed "$last_segment"
}
