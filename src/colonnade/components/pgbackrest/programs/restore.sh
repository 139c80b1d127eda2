#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# restore OPTIONS: replaces the data of this server by an earlier state, while Patroni is stopped; the options are pgBackRest's.
# --target-action=promote makes data for the next primary, --target-action=shutdown the same for a replica.
set -eu
. "${0%/*}/settings"
as_postgres() { setpriv --reuid=postgres --regid=postgres --init-groups "$@"; }
control() { as_postgres "$BIN/pg_controldata" "$DATA" | sed -n "s/^$1: *//p"; }

! systemctl --quiet is-active patroni || { echo "Patroni runs" >&2; exit 1; }
# Left by a PostgreSQL that was killed: only Patroni would have started another.
rm -f "$DATA/postmaster.pid"
as_postgres pgbackrest --stanza="$STANZA" --delta "$@" restore
# Patroni would put the settings of that time in force.
rm -f "$DATA/patroni.dynamic.json"
# PostgreSQL alone: nobody can connect, and no replica has to confirm a commit. What it would archive is left to the primary:
# with a lost server that takes minutes.
setpriv --reuid=postgres --regid=postgres --init-groups "$BIN/postgres" -D "$DATA" -c listen_addresses= \
    -c unix_socket_directories="$DATA" -c hba_file="$HBA" -c hot_standby=off -c ssl=off -c archive_command= \
    -c synchronous_standby_names= -c shared_preload_libraries="$PRELOAD" -c cron.launch_active_jobs=off &
# The state alone says nothing before recovery has ended: it is that of the backup.
until { [ ! -e "$DATA/recovery.signal" ] && [ "$(control "Database cluster state")" = "in production" ]; } || ! kill -0 $! 2>/dev/null; do
    sleep 0.2
done
kill -INT $! 2>/dev/null || true
wait $! || true
case $(control "Database cluster state") in
"shut down")
    # Replicas ask the primary for the history of every timeline, also of those that restores have left behind.
    timeline=2
    while name=$(printf '%08X.history' $timeline) && [ -e "$DATA/pg_wal/$name" ] ||
        as_postgres pgbackrest --stanza="$STANZA" archive-get "$name" "$DATA/pg_wal/$name"; do
        timeline=$((timeline + 1))
    done
    ;;
"shut down in recovery")
    # A replica would replay what is beyond the moment. It gets the last segment from the primary instead.
    end=$(control "Minimum recovery ending location")
    last=$(printf '%08X%08X' "0x${end%/*}" $((0x${end#*/} >> 24)))
    cd "$DATA/pg_wal"
    find . -name '????????????????????????' -printf '%f\n' | awk -v last="$last" 'substr($0, 9) "" >= last ""' | xargs rm -f
    ;;
*) exit 1 ;;
esac
