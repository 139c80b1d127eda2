#!/bin/sh
# Runs SQL in each database that the query DATABASES lists. PSQL is a command line.
query() { eval "$PSQL" '"$@"'; }
databases=$(query -c "$DATABASES") || { echo "$databases"; exit 1; }
echo "$databases" | while read -r database; do
    query -d "$database" -c "$SQL" </dev/null || exit
done
