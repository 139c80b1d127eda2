#!/bin/sh
# Prints the time, when each worker of an app was retired, and the state of those workers and of the processes that are
# no longer meant to run. ROOT is the app's folder.
date +'now %s'
for mark in "$ROOT"/workers/*.retired; do
    name=${mark##*/}
    unit=$WORKER_PREFIX${name%.*}.service
    stat -c "$unit %Y" "$mark" 2>/dev/null && set -- "$@" "$unit"
done
for file in /etc/systemd/system/$PROCESS_GLOB; do
    [ ! -e "$file" ] || [ -e "$ROOT/processes/${file##*/}" ] || set -- "$@" "${file##*/}"
done
[ $# = 0 ] || systemctl show --timestamp=unix -p Id,ActiveState,StateChangeTimestamp "$@"
