#!/bin/bash
# Reads the dump of kind $KIND: `head` prints what it needs, `load` loads it into $DATABASE as the user $APP.
# A file is on standard input. libpq's variables name a running database.
set -euo pipefail
options="--create $OPTIONS"
[ "$STEP" = load ] || options="$options --schema-only"

as_sql() {
    case $KIND in
    url) pg_dump $options ;;
    plain) cat ;;
    custom | tar) pg_restore --format="$KIND" $options -f - ;;
    directory)
        folder=$(mktemp -d -p ~postgres import.XXXXXX)
        trap 'rm -rf "$folder"' EXIT
        [ "$STEP" = load ] || set -- --occurrence --no-anchored toc.dat
        tar -x -C "$folder" "$@" >&2
        pg_restore $options -f - "$(find "$folder" -name toc.dat -printf %h -quit)"
        ;;
    esac
}

if [ "$STEP" = load ]; then
    # The commit that gives the database the app's name waits for the replicas, and comes later in the WAL.
    settings="-c synchronous_commit=off -c client_min_messages=error"
    for limit in statement lock idle_in_transaction_session idle_session; do settings="$settings -c ${limit}_timeout=0"; done
    as_sql | "$READ_DUMP" filter |
        env -i PATH="$PATH" PGOPTIONS="$settings" PGCLIENTENCODING=UTF8 psql -qX -h "$SOCKETS" -U "$APP" -d "$DATABASE" \
            -v ON_ERROR_STOP=1 -o /dev/null -c "\\restrict $KEY" -f - -c "$REQUIRE_COMMIT" -c ANALYZE
elif [ "$KIND" = plain ]; then
    # It stops at the first row, which `cat` would take for a failure.
    "$READ_DUMP" head
else
    as_sql | "$READ_DUMP" head
fi
