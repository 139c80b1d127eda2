#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# end-transactions PID: before PostgreSQL shuts down, transactions have three seconds to end, and no further one begins.
#
# Otherwise an app that writes an uploaded file gets an error: JuiceFS does not repeat a transaction that was cut.
. "${0%/*}/settings"
# From the signal on PostgreSQL accepts no connections. The endpoints have PgBouncer close those that it has: one that
# looks idle here may be getting its next transaction.
psql -qX -h "$SOCKETS" postgres <<SQL
\\! kill -TERM $1
\\! set -f; curl --silent --globoff --noproxy '*' --max-time 3 --parallel --parallel-immediate --request POST $ENDPOINTS &
SET statement_timeout = '3s';
DO \$\$ BEGIN
    WHILE EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()
            AND (state <> 'idle' OR usename ~ '_uploads\$')) LOOP
        PERFORM pg_sleep(0.01), pg_stat_clear_snapshot();
    END LOOP;
END \$\$;
SQL
