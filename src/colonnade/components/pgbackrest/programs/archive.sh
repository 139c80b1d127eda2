#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# archive: on the primary, returns when everything that is committed now is in the archive. Prints where that ends:
# the timeline and the position in the WAL.
set -eu
. "${0%/*}/settings"
ask() { setpriv --reuid=postgres --regid=postgres --init-groups psql -h "$SOCKETS" -d postgres -AtqF ' ' -c "$1"; }
ask "SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8), pg_current_wal_insert_lsn()"
# Recovery finds the end of what it is to restore by a commit behind it.
ask "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'colonnade', 'archived up to here')" >/dev/null
last=$(ask "SELECT pg_walfile_name(pg_switch_wal())")

# When too much WAL waits, pgBackRest drops it with a warning, and PostgreSQL counts it as archived.
require_in_archive() {
    copy=$SPOOL/archived-$$
    trap 'rm -f "$copy"' EXIT
    setpriv --reuid=postgres --regid=postgres --init-groups pgbackrest --stanza="$STANZA" --no-archive-async --io-timeout=5 \
        archive-get "$last" "$copy" >&2 && exit 0
    echo "$last is not in the archive: it was dropped because too much WAL was waiting, or cannot be read" >&2
    exit 1
}

for _ in $(seq 300); do
    [ "$(ask "SELECT last_archived_wal >= '$last' FROM pg_stat_archiver")" != t ] || require_in_archive
    sleep 0.2
done
echo "the archive does not take $last: $(journalctl -u patroni -o cat -n 100 --no-pager | grep -i archive | tail -n 1)" >&2
exit 1
