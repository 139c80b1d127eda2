#!/bin/sh
# Prints what the database in DATA has, a fact on each line. PostgreSQL may be stopped. BIN has its programs.
set -eu
control=$(LC_ALL=C "$BIN/pg_controldata" "$DATA")
echo "$control" | sed -n 's/^Database system identifier: */system /p'
echo "free $(df -B1 --output=avail "$DATA" | tail -n 1)"
cd "$DATA/pg_wal"
for name in ????????????????????????; do
    # The position in the header of its first page.
    echo "segment $name $(od -A n -j 8 -N 8 -t u8 "$name" 2>/dev/null)"
done
for name in *.history; do
    [ ! -e "$name" ] || echo "history $name $(base64 -w 0 "$name")"
done
# Where this server reaches each repository of the archive. The other lines of the file have secrets.
[ ! -e "$ARCHIVE_CONFIG" ] || sed -nE 's/^repo([0-9]+)-(host|path|type)=/repository \1 \2 /p' "$ARCHIVE_CONFIG"
