#!/bin/sh
# Stops Patroni, its guards and what an earlier attempt has left running in UNIT. WRITE_HOLD writes a drop-in that keeps Patroni
# from starting, also after a reboot: it would promote this server without the commits that the archive has.
set -eu
eval "$WRITE_HOLD" || exit
systemctl daemon-reload
# Patterns, because a unit may not exist.
systemctl stop "$UNIT.*" 'colonnade-canary.*' 'colonnade-failover.*' 'colonnade-heal.*' 'patroni.*'
# A Patroni that was killed, or is paused, leaves PostgreSQL running.
pid=$(head -n 1 "$DATA/postmaster.pid" 2>/dev/null) || exit 0
[ "$(readlink "/proc/$pid/cwd")" != "$(realpath "$DATA")" ] || $AS_POSTGRES "$BIN/pg_ctl" stop -D "$DATA" -m fast -t 300
