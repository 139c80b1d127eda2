#!/bin/sh
# Prints the first SQLite database in FOLDER, and ends after LIMIT seconds.
# It goes level by level: a database is near the top, and the millions of files are below.
end=$(($(date +%s) + LIMIT))
for depth in 1 2 3 4 5 6; do
    left=$((end - $(date +%s)))
    [ "$left" -gt 0 ] || break
    # JuiceFS keeps deleted files in .trash.
    file=$(timeout "$left" find "$FOLDER" -mindepth "$depth" -maxdepth "$depth" \
        \( -iname '*.db' -o -iname '*.db3' -o -iname '*.sqlite' -o -iname '*.sqlite3' \) \
        -type f ! -path "$FOLDER/.trash/*" \
        -exec sh -c 'head -c 15 "$1" | grep -qx "SQLite format 3"' sh {} \; -printf '%P' -quit 2>/dev/null)
    if [ -n "$file" ]; then
        printf '%s' "$file"
        break
    fi
done
