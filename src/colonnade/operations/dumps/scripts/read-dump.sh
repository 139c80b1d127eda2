#!/bin/bash
# Reads the dump of kind $KIND: `head` prints what it needs, `load` loads it into $DATABASE as the user $APP.
# A file is on standard input. libpq's variables name a running database.
set -euo pipefail
# The commit that gives the database the app's name waits for the replicas, and comes later in the WAL.
settings="-c synchronous_commit=off -c client_min_messages=error"
for limit in statement lock idle_in_transaction_session idle_session; do settings="$settings -c ${limit}_timeout=0"; done
# Entries of an archive that $READ_DUMP must see, or that would hide rows from the check of a foreign key.
filtered='ACL|DEFAULT ACL|COMMENT|SECURITY LABEL|EVENT TRIGGER|(TABLE DATA|SEQUENCE SET) cron (job|job_run_details|jobid_seq|runid_seq)'
last="^[0-9]+; [0-9]+ [0-9]+ ($filtered|ROW SECURITY|POLICY|MATERIALIZED VIEW DATA) "

as_app() {
    env -i PATH="$PATH" PGOPTIONS="$settings" PGCLIENTENCODING=UTF8 "$1" -h "$SOCKETS" -U "$APP" -d "$DATABASE" "${@:2}"
}

# run_sql FILTER [OPTION…] runs the SQL on standard input.
run_sql() {
    "$READ_DUMP" "$1" | as_app psql -qX -v ON_ERROR_STOP=1 -o /dev/null -c "\\restrict $KEY" -f - -c "$REQUIRE_COMMIT" "${@:2}"
}

# Stores an archive in $archive. The arguments choose files of a directory.
receive() {
    folder=$(mktemp -d -p ~postgres import.XXXXXX)
    trap 'rm -rf "$folder"' EXIT
    if [ "$KIND" = custom ]; then
        archive=$folder/dump
        cat >"$archive"
    else
        tar -x -C "$folder" "$@" >&2
        archive=$(find "$folder" -name toc.dat -printf %h -quit)
    fi
}

as_sql() {
    case $KIND in
    url) pg_dump --create $OPTIONS "$@" ;;
    plain) cat ;;
    custom | tar) pg_restore --format="$KIND" --create $OPTIONS "$@" -f - ;;
    directory)
        receive --occurrence --no-anchored toc.dat
        pg_restore --create $OPTIONS "$@" -f - "$archive"
        ;;
    esac
}

# Loads rows, indexes and constraints in several sessions. More than four would crowd out the other apps.
load_archive() {
    local jobs=$(($(nproc) < 4 ? $(nproc) : 4)) options="$OPTIONS --no-tablespaces --section=data --section=post-data"
    pg_restore --create $OPTIONS --section=pre-data -f - "$archive" | run_sql filter
    pg_restore --list $options "$archive" >"$folder/entries"
    sed -E "/$last/d" "$folder/entries" >"$folder/first"
    sed -En "/$last/p" "$folder/entries" >"$folder/last"
    as_app pg_restore $options --exit-on-error --jobs=$jobs --use-list="$folder/first" "$archive"
    pg_restore $options --use-list="$folder/last" -f - "$archive" | run_sql filter-rest -c ANALYZE
}

case $STEP-$KIND in
# It stops at the first row, which `cat` would take for a failure.
head-plain) "$READ_DUMP" head ;;
head-*) as_sql --schema-only | "$READ_DUMP" head ;;
load-custom | load-directory)
    receive
    load_archive
    ;;
load-*) as_sql | run_sql filter -c ANALYZE ;;
esac
