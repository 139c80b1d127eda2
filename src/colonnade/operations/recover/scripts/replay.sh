#!/bin/sh
# Replays WAL on TIMELINE into the stopped database in DATA, and begins NEW_TIMELINE. It runs as postgres, without Patroni.
# COMMIT is a position that the replay must pass. The folder WORK lasts until the recovery is finished.
#
# With a TARGET, the script FETCH gets the WAL up to that position from the archive. With BACKUP, pgBackRest's options, it
# starts from that backup. The backup is restored beside DATA, and replaces DATA only after the replay has succeeded.
set -eu
history() { printf %08X.history "$1"; }
number() { echo $((0x${1%/*} << 32 | 0x${1#*/})); }
folder=$DATA
rm -rf "$WORK/data" "$WORK/skipped"
mkdir -p "$WORK/skipped"
# The timeline at the first attempt. A later attempt may begin on the timeline that an earlier one has made.
[ -s "$WORK/first-timeline" ] || { echo "$TIMELINE" >"$WORK/first-timeline" && sync -f "$WORK"; }

if [ -n "$BACKUP" ]; then
    folder=$WORK/data
    # shellcheck disable=SC2086 # several options
    pgbackrest --stanza="$STANZA" $BACKUP --pg1-path="$folder" --type=preserve --process-max="$(nproc)" \
        --log-level-console=detail --no-log-timestamp restore
    # The settings in a backup are those of another server.
    cp "$DATA"/*.conf "$folder"
    rm -f "$folder/patroni.dynamic.json"
fi

# PostgreSQL takes the first number for which it gets no history file.
for timeline in $(seq $((TIMELINE + 1)) $((NEW_TIMELINE - 1))); do
    : >"$WORK/skipped/$(history "$timeline")"
done
printf %s "$FETCH" >"$WORK/fetch"
echo "local all all reject" >"$WORK/pg_hba.conf"
# Nothing connects, and nothing commits. The WAL is archived later, when Patroni has started the server.
cat >"$WORK/postgresql.conf" <<END
include '$folder/postgresql.conf'
hba_file = '$WORK/pg_hba.conf'
ident_file = '$folder/pg_ident.conf'
listen_addresses = ''
unix_socket_directories = '$WORK'
ssl = off
hot_standby = off
shared_preload_libraries = ''
max_logical_replication_workers = 0
autovacuum = off
archive_command = ''
logging_collector = off
log_destination = stderr
log_min_messages = warning
recovery_min_apply_delay = 0
restore_command = 'cp $WORK/skipped/%f %p 2>/dev/null || sh $WORK/fetch %f $folder/%p'
recovery_target_timeline = '$TIMELINE'
recovery_target_action = promote
recovery_target_lsn = '$TARGET'
END
touch "$folder/recovery.signal"
rm -f "$folder/standby.signal" "$folder/postmaster.pid"
"$BIN/postgres" -D "$folder" -c config_file="$WORK/postgresql.conf" &
until grep -qs '^ready' "$folder/postmaster.pid"; do
    kill -0 $! 2>/dev/null || { echo "PostgreSQL has ended before the replay was complete" >&2; exit 1; }
    sleep 0.2
done
kill -INT $!
wait $!

cd "$folder/pg_wal"
end=$(awk 'NF { position = $2 } END { print position }' "$(history "$NEW_TIMELINE")")
[ "$(number "$end")" -gt "$(number "$COMMIT")" ] || { echo "the replay has ended at $end, before $COMMIT" >&2; exit 1; }
# A replica asks for the history of every number, and a restore looks no further than the first one that the archive lacks.
for timeline in $(seq 2 $((NEW_TIMELINE - 1))); do
    name=$(history "$timeline")
    [ -s "$name" ] || awk -v timeline="$timeline" 'NF && $1 < timeline' "$(history "$NEW_TIMELINE")" >"$name"
    [ "$timeline" -gt "$(cat "$WORK/first-timeline")" ] || continue
    case " $ARCHIVED_TIMELINES " in *" $timeline "*) ;; *) touch "archive_status/$name.ready" ;; esac
done
sync -f .
[ "$folder" = "$DATA" ] || { mv --exchange --no-target-directory "$folder" "$DATA" && sync -f "$DATA"; }
