#!/bin/sh
# Points the drained workers without TLS in HAProxy's state $FILE at the relays. Fields 19, 21 and 22 of a line have
# the port, the use of TLS and the port of checks. The relay of the server $OWN is behind a socket.
set -e
test -e "$FILE" || exit 0
exec 9>>"$FILE.lock"
flock -w 50 9
awk -v own="$OWN" -v relay="$PORT" '
    $2 ~ /^app-/ && $4 ~ /[.]http$/ {
        if (!$22) $22 = $19
        if ($4 !~ "^" own "-[0-9]+b?[.]http$") { $19 = relay; $21 = 1 }
    }
    { print }' "$FILE" >"$FILE.relay"
sync "$FILE.relay"
mv "$FILE.relay" "$FILE"
