#!/bin/bash
# Loads a dump of the site's own database into $DATABASE as the user $ROLE, with pg_restore's $OPTIONS.
# The first line of standard input has the numbers of the entries to load. The dump follows, unless $OPTIONS name it.
set -euo pipefail
read -r entries
# The commit that gives the database the app's name waits for the replicas, and comes later in the WAL.
settings="-c synchronous_commit=off -c client_min_messages=error -c default_transaction_read_only=off"
settings="$settings -c idle_session_timeout=0"
PGOPTIONS="$settings" pg_restore --exit-on-error -U "$ROLE" -d "$DATABASE" $OPTIONS \
    --use-list=/dev/fd/3 3< <(printf '%s;\n' $entries)
