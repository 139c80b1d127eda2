#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Kills a frozen primary. A timer runs this every other second on each database server.
#
# Patroni renews the lease while PostgreSQL has processes, even if they are stopped or wait for a disk that hangs. So this
# program commits a transaction. If that takes longer than FROZEN_AFTER seconds, it kills PostgreSQL and deletes the lease.
# Fencing is not needed: after SIGKILL a process executes no further instruction, whatever it waits for.
set -u
. "${0%/*}/settings"

is_primary() { [ -e "$DATA/postmaster.pid" ] && [ ! -e "$DATA/standby.signal" ]; }

is_primary || exit 0
# A local commit does not wait for replicas. Only a timeout counts: an error is an answer too.
# The psql in PATH is a wrapper in Perl, which costs more than all the rest.
# timeout runs as postgres too: root without CAP_KILL may not signal another user's psql, and would wait for it for ever.
setpriv --reuid=postgres --regid=postgres --clear-groups timeout "$FROZEN_AFTER" "$BIN/psql" -qAtX -h "$SOCKETS" \
    -c 'SET synchronous_commit = local' -c "SELECT pg_logical_emit_message(true, 'canary', '')" >/dev/null 2>&1
[ $? = 124 ] && is_primary || exit 0
# The report of a drill finds this message in the journal.
echo "<4>no commit for $FROZEN_AFTER s: killing PostgreSQL and deleting its lease"
systemctl kill --signal=KILL patroni.service
etcdctl --command-timeout=5s txn <<END
value("/service/$SITE/leader") = "$SERVER"

del /service/$SITE/leader


END
