#!/bin/sh
# Prints a line for each operation that has left its mark on this server: the files RESTORE, RECOVERY, TAKEOVER and PATCH.
# Ends each lease whose path begins with LEASES, as its timer would.
[ ! -e "$RESTORE" ] || echo "restore $(cat "$RESTORE")"
[ ! -e "$RECOVERY" ] || echo recovery
[ ! -e "$TAKEOVER" ] || echo "takeover $(cat "$TAKEOVER")"
[ ! -e "$PATCH" ] || echo patch
for lease in "$LEASES"*; do
    [ ! -e "$lease" ] || /bin/sh "$lease" >&2
done
