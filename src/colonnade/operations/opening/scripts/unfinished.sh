#!/bin/sh
# Prints a line for each operation that has left its mark on this server: the files RESTORE, RECOVERY, TAKEOVER, PATCH, and those in APPS.
[ ! -e "$RESTORE" ] || echo "restore $(cat "$RESTORE")"
[ ! -e "$RECOVERY" ] || echo recovery
[ ! -e "$TAKEOVER" ] || echo "takeover $(cat "$TAKEOVER")"
[ ! -e "$PATCH" ] || echo patch
for intent in "$APPS"/*/deploy.json; do
    [ ! -e "$intent" ] || echo "deploy $(basename "${intent%/*}")"
done
