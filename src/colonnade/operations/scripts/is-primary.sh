#!/bin/sh
# Prints `primary` if PostgreSQL runs as one on DATA. Not during the restore in UNIT, which runs it without Patroni.
state=$(systemctl show --value -p ActiveState "$UNIT") || exit
[ "$state" != active ] && [ ! -e "$DATA/standby.signal" ] &&
    pid=$(head -n 1 "$DATA/postmaster.pid" 2>/dev/null) &&
    grep -qsx postgres "/proc/$pid/comm" && echo primary
exit 0
