#!/bin/sh
# Prints LINE if WAL in DATA has waited for three minutes, and the archiver's last attempt has failed. PSQL asks.
# The primary takes two minutes to leave out a lost repository. An archiver that is only slow has no failed attempt.
[ ! -e "$DATA/standby.signal" ] || exit 0
[ -n "$(find "$DATA/pg_wal/archive_status" -name '*.ready' -mmin +3 -print -quit 2>/dev/null)" ] || exit 0
echo "SELECT '$LINE' FROM pg_stat_archiver WHERE last_failed_time > coalesce(last_archived_time, '-infinity')" |
    $PSQL 2>/dev/null
