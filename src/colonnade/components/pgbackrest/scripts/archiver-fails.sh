#!/bin/sh
# Prints PREFIXarchiver_fails if WAL in DATA has waited for three minutes, and the archiver's last attempt has failed. PSQL asks.
# The primary takes two minutes to leave out a lost repository. An archiver that is only slow has no failed attempt.
if [ -e "$DATA/standby.signal" ]; then
    # The last run of `watch` may have seen a primary that was being replaced.
    echo "${PREFIX}other_history 0"
    exit 0
fi
[ -n "$(find "$DATA/pg_wal/archive_status" -name '*.ready' -mmin +3 -print -quit 2>/dev/null)" ] || exit 0
has_failed="last_failed_time > coalesce(last_archived_time, '-infinity')"
echo "SELECT '${PREFIX}archiver_fails 1' FROM pg_stat_archiver WHERE $has_failed" | $PSQL 2>/dev/null
