#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Runs before Patroni starts: a replica replays all WAL that it has received.
#
# After a restart a replica reports how far it has replayed, not how much it has. In an election after a power cut, one that
# has less but replays faster would win, and acknowledged commits would be lost.
. "${0%/*}/settings"
postmaster() { head -n 1 "$DATA/postmaster.pid" 2>/dev/null; }
[ -e "$DATA/standby.signal" ] || exit 0
# Only Patroni had ended.
[ "$(readlink "/proc/$(postmaster)/cwd")" != "$(realpath "$DATA")" ] || exit 0
# After a reboot another process may have its number.
rm -f "$DATA/postmaster.pid"
"$BIN/postgres" -D "$DATA" -c hot_standby=off -c listen_addresses= -c unix_socket_directories="$DATA" -c primary_conninfo= \
    -c recovery_min_apply_delay=0 -c wal_retrieve_retry_interval=5s -c lc_messages=C -c log_min_messages=warning \
    -c logging_collector=off -c log_destination=stderr 2>&1 |
    while read -r line; do
        echo "$line"
        case $line in *"waiting for WAL to become available"*) kill -INT "$(postmaster)" ;; esac
    done
