#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# pg_basebackup, as Patroni runs it. Beside the copy it streams WAL, and begins anew if that stream ends. The copy fills the
# network and the disk, so the primary must wait longer for this client than the 5 s that it gives a replica.
. "${0%/*}/settings"
PGOPTIONS="-c wal_sender_timeout=10min -c tcp_keepalives_interval=10 -c tcp_keepalives_count=60" exec "$BIN/pg_basebackup" "$@"
