#!/bin/sh
# Replaces the lines of the state FILE that match PATTERN by STATES, then sends COMMANDS to the admin SOCKET.
mkdir -p "$FOLDER" || exit
{
    # The first line of the file is the version of its format.
    grep -vE "$PATTERN" "$FILE" 2>/dev/null || echo 1
    [ -z "$STATES" ] || echo "$STATES"
} >"$FILE.new" && mv "$FILE.new" "$FILE" || exit

answer=$(echo "$COMMANDS" | timeout 2 socat stdio "$SOCKET" 2>/dev/null)
# socat's status is 1 where no HAProxy runs; timeout's 124 means one that hangs.
[ $? -le 1 ] || exit 1
# A server that the running HAProxy does not know gets no traffic: it is new in the design, or was removed.
answer=$(echo "$answer" | sed -E '/^(No such (server|backend)[.])?$/d')
# HAProxy answers nothing when it obeys.
[ -z "$answer" ] || { echo "$answer"; exit 1; }
