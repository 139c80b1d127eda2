#!/bin/sh
# Replaces the lines of the state FILE that match PATTERN by STATES, then sends COMMANDS to the admin SOCKET.
mkdir -p "$FOLDER" || exit
# The timers of several leases can run this at the same time. Only root may open the lock: an app could keep it.
(umask 077 && touch "$FILE.lock") && exec 9<"$FILE.lock" || exit
flock -w 120 9 || { echo "$FILE is still locked after 120 s" >&2; exit 1; }
if [ -n "$STATES" ] && [ -e "$CONFIG" ]; then
    # A server that CONFIG has in BACKEND gets its port from there: field 19.
    STATES=$(echo "$STATES" | awk -v backend="$BACKEND" '
        !is_state && /^[a-z]/ { is_inside = $1 == "backend" && $2 == backend }
        !is_state && is_inside && $1 == "server" { sub(/.*:/, "", $3); ports[$2] = $3 }
        is_state { if ($4 in ports) $19 = ports[$4]; print }
    ' "$CONFIG" is_state=1 -) || exit
fi
{
    # The first line of the file is the version of its format.
    grep -vE "$PATTERN" "$FILE" 2>/dev/null || echo 1
    [ -z "$STATES" ] || echo "$STATES"
} >"$FILE.new" && sync "$FILE.new" && mv "$FILE.new" "$FILE" && sync "$FOLDER" || exit

answer=$(echo "$COMMANDS" | timeout 2 socat stdio "$SOCKET" 2>/dev/null)
# socat's status is 1 where no HAProxy runs; timeout's 124 means one that hangs.
[ $? -le 1 ] || exit 1
# A server that the running HAProxy does not know gets no traffic: it is new in the design, or was removed.
answer=$(echo "$answer" | sed -E '/^(No such (server|backend)[.])?$/d')
# HAProxy answers nothing when it obeys.
[ -z "$answer" ] || { echo "$answer"; exit 1; }
