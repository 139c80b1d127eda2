#!/bin/sh
# Prints each database of the follower with each of its extensions that has no package on this server.
set -eu
ask() { $PSQL -d "$1" -c "$2"; }
databases=$(ask postgres "SELECT datname FROM pg_database WHERE datallowconn")
for database in $databases; do
    ask "$database" "SELECT current_database() || ' ' || extname FROM pg_extension
        WHERE extname NOT IN (SELECT name FROM pg_available_extensions)"
done
