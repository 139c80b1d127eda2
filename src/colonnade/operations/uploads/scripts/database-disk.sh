#!/bin/sh
# Prints the bytes that are free for the database; then those of backups, if they are on the same disk.
data=/var/lib/postgresql backups=/var/lib/pgbackrest
[ -d $data ] || data=/var/lib
[ -d $backups ] || backups=/var/lib
df -B1 --output=avail $data | tail -n 1
[ "$(df --output=target $data)" != "$(df --output=target $backups)" ] || {
    du -sB1 /var/lib/pgbackrest 2>/dev/null || echo 0
} | cut -f 1
