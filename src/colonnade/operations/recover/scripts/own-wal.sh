#!/bin/sh
# Prints what the database in DATA has, a fact on each line. PostgreSQL may be stopped. BIN has its programs.
set -eu
control=$(LC_ALL=C "$BIN/pg_controldata" "$DATA")
echo "$control" | sed -n 's/^Database system identifier: */system /p'
echo "free $(df -B1 --output=avail "$DATA" | tail -n 1)"
cd "$DATA/pg_wal"
for name in ????????????????????????; do
    # A file that waits for its reuse has a new name, but still its old position in the header of its first page.
    position=$(od -A n -j 8 -N 8 -t x8 "$name" 2>/dev/null | tr -d ' ')
    [ "$position" != "$(echo "$name" | sed -E 's/^.{8}(.{8}).{6}(..)$/\L\1\2000000/')" ] || echo "segment $name"
done
for name in *.history; do
    [ ! -e "$name" ] || echo "history $name $(base64 -w 0 "$name")"
done
# Where this server reaches each repository of the archive. The other lines of the file have secrets.
[ ! -e "$ARCHIVE_CONFIG" ] || sed -nE 's/^repo([0-9]+)-(host|path|type)=/repository \1 \2 /p' "$ARCHIVE_CONFIG"
