#!/bin/sh
# Runs the queries REPLICAS and COMMIT if PostgreSQL runs as a primary on DATA. PSQL is a command with its options.
[ -e "$DATA/postmaster.pid" ] && [ ! -e "$DATA/standby.signal" ] || exec echo no-primary
# On SIGINT psql cancels its query. Otherwise each look would leave a session behind that waits for a replica.
# shellcheck disable=SC2086
timeout -s INT -k 0.5 2 $PSQL -c "$REPLICAS" -c "$COMMIT"
