#!/bin/sh
# Prints the last record and the last commit in the SEGMENTS, of which the newest comes first.
# The script FETCH copies a segment to a file, and BIN has PostgreSQL's programs.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
for name in $SEGMENTS; do
    sh -c "$FETCH" fetch "$name" "$folder/$name"
    # pg_waldump ends with an error where the WAL ends.
    LC_ALL=C TZ=UTC "$BIN/pg_waldump" "$folder/$name" 2>/dev/null | awk '
        /^rmgr: / { last = $0 }
        /^rmgr: Transaction .* desc: COMMIT/ { commit = $0 }
        END { if (last) print substr(last, 1, 200); if (commit) print substr(commit, 1, 200) }' >"$folder/records"
    cat "$folder/records"
    ! grep -q '^rmgr: Transaction .* desc: COMMIT' "$folder/records" || break
    rm "$folder/$name"
done
