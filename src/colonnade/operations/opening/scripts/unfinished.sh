#!/bin/sh
# Prints a line for each operation that has left its mark on this server: the files RESTORE, RECOVERY, TAKEOVER and PATCH.
# While a command holds LOCK here, it also prints the holder.
[ ! -e "$RESTORE" ] || echo "restore $(cat "$RESTORE")"
for mark in "$RESTORE"-of-*; do
    [ ! -e "$mark" ] || echo "restore $(cat "$mark")"
done
[ ! -e "$RECOVERY" ] || echo recovery
[ ! -e "$TAKEOVER" ] || echo "takeover $(cat "$TAKEOVER")"
[ ! -e "$PATCH" ] || echo patch
# To try the lock would take it from a command that begins in this moment.
[ ! -e "$LOCK" ] || stat -c '%Hd %Ld %i' "$LOCK" | while read -r major minor inode; do
    ! grep -qF "$(printf ' %02x:%02x:%s ' "$major" "$minor" "$inode")" /proc/locks || echo "lock $(cat "$LOCK")"
done
