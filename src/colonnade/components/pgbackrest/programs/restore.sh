#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# restore [--new-identity] [--reach SEGMENT] OPTIONS: replaces the data of this server by an earlier state, while Patroni is
# stopped; the options are pgBackRest's.
# --target-action=promote makes data for the next primary, --target-action=shutdown the same for a replica.
# --reach fails unless replay gets to that segment. --new-identity shuts all other servers out of the repository.
set -eu
. "${0%/*}/alone"
identity=old segment='' expected="shut down"
[ "$1" != --new-identity ] || { identity=new && shift; }
[ "$1" != --reach ] || { segment=$2 && shift 2; }
case $* in *--target-action=shutdown*) expected="shut down in recovery" ;; esac

# Gives the database a new system identifier, as pg_createsubscriber does, and makes it the repository's current database.
# pgBackRest then refuses WAL and backups from servers with the former identifier, whichever programs they run.
renew_identity() {
    if ! echo | as_postgres pgbackrest repo-put --raw write-trial; then
        echo "warning: the bucket takes no writes, so the old servers are not shut out of it: keep them off"
        return
    fi
    as_postgres pgbackrest repo-rm write-trial
    python3 -IS -c 'import struct, sys, time; sys.stdout.buffer.write(struct.pack("=Q", int(time.time() * 2**32)))' |
        dd of="$DATA/global/pg_control" conv=notrunc status=none
    # Forced, because the file's checksum is wrong now. The database was shut down cleanly.
    as_postgres "$BIN/pg_resetwal" --force "$DATA" >/dev/null 2>&1 || fail "pg_resetwal has failed"
    # It leaves wal_level=minimal, with which Patroni could not start the database.
    run_postgres || fail "PostgreSQL does not start with its new identifier"
    as_postgres pgbackrest --stanza="$STANZA" --lock-path="$SPOOL/identity" --no-online stanza-upgrade
}

require_no_patroni
# Left by a PostgreSQL that was killed: only Patroni would have started another.
rm -f "$DATA/postmaster.pid"
restore_files --delta "$@"
# Patroni would put the settings of that time in force.
rm -f "$DATA/patroni.dynamic.json"
recover
[ "$(control "Database cluster state")" = "$expected" ] || fail "PostgreSQL has ended before the target"

if [ "$expected" = "shut down" ]; then
    [ -z "$segment" ] || require_replayed "$segment"
    # Replicas ask the primary for the history of every timeline, also of those that restores have left behind.
    # The archive lacks those from the time when a partner served.
    for timeline in $(seq 2 "$(control "Latest checkpoint's TimeLineID")"); do
        name=$(printf %08X.history "$timeline")
        [ -e "$DATA/pg_wal/$name" ] || as_postgres pgbackrest --stanza="$STANZA" archive-get "$name" "$DATA/pg_wal/$name" || true
    done
    [ $identity = old ] || renew_identity
else
    # A replica would replay what is beyond the moment. It gets the last segment from the primary instead.
    end=$(control "Minimum recovery ending location")
    last=$(printf '%08X%08X' "0x${end%/*}" $((0x${end#*/} >> 24)))
    cd "$DATA/pg_wal"
    find . -name '????????????????????????' -printf '%f\n' | awk -v last="$last" 'substr($0, 9) "" >= last ""' | xargs rm -f
fi
