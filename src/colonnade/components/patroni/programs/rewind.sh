#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# pg_rewind, as Patroni runs it. After a failure Patroni erases this server's data and copies the primary. So the failure
# is held back until the primary has no bad page. Without a primary Patroni erases nothing, and needs this server's vote.
. "${0%/*}/settings"
[ "$1" != --help ] || exec "$BIN/pg_rewind" "$@"
"$BIN/pg_rewind" "$@" && exit 0
failure=$?
while :; do
    reason=$("${0%/*}/copy-anew" --check-primary 2>&1)
    [ $? = 1 ] || exit $failure
    # Patroni logs the output of this program only after its end.
    [ "$reason" = "${logged:-}" ] || logger --priority warning --tag rewind "cannot rewind, and waits: $reason"
    logged=$reason
    sleep 5
done
