#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# backup [first|full|diff]: backs the database up into this server's repository. Without a word: full on Sundays, on other days
# what has changed since.
set -eu
. "${0%/*}/settings"
[ "$(id -u)" != 0 ] || exec setpriv --reuid=postgres --regid=postgres --init-groups "$0" "$@"
ask() { pgbackrest --config="$CONFIG" --stanza="$STANZA" "$@"; }
# A bucket has one backup for all: the primary's server makes it.
[ "$SHARED" = 0 ] || [ ! -e "$DATA/standby.signal" ] || exit 0
type=${1:-diff}
[ $# != 0 ] || [ "$(date +%u)" != 7 ] || type=full
# No repository: the storage did not answer at the first apply, or was emptied.
! ask --output=json info | grep -q '"status":{"code":1,' || type=first
[ "$SHARED" = 1 ] || "${0%/*}/watch" room
if [ "$type" = first ]; then
    # The primary may have started a moment ago.
    for _ in $(seq 30); do
        status=0
        # With a lock of its own: the other keeper's backup holds the usual one, and waits for WAL that waits for this repository.
        ask --lock-path=/var/spool/pgbackrest/creation stanza-create || status=$?
        case $status in
        0) break ;;
        28)
            echo "the bucket has backups of another database: restore --from-nothing brings it back" >&2
            exit 1
            ;;
        esac
        sleep 2
    done
    ! ask --output=json info | grep -q '"backup":\[{' || exit 0
    type=full
fi
# While the other server that keeps backups makes one, pgBackRest finds members locked: 50, or 56 when the primary is one of
# them. 56 and 101 also come from a failover. Both servers may have begun in the same moment, so they wait for different times.
for _ in $(seq 60); do
    status=0
    ask --type="$type" backup || status=$?
    case $status in
    50 | 56 | 101) sleep "$(shuf -i 3-9 -n 1)" ;;
    *) break ;;
    esac
done
case $status in 0 | 50 | 56 | 101) exit "$status" ;; esac
# pgBackRest copies from the first replica that answers, even one that is stuck. During a bulk load the archive is behind, too.
echo "again, from the primary" >&2
ask --type="$type" --backup-standby=n --archive-timeout=1800 backup
