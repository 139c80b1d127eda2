#!/bin/sh
# Removes the drop-in HOLD, so that Patroni can start, and what a replay in UNIT has left in WORK and DATA.
set -eu
[ -e "$HOLD" ] || exit 0
systemctl stop "$UNIT.*"
[ ! -e "$DATA/recovery.signal" ] || mv "$DATA/recovery.signal" "$DATA/standby.signal"
rm -rf "$WORK" "$HOLD"
sync -f "${HOLD%/*}"
systemctl daemon-reload
# Also on a server that was declared lost: without them its fence would stay. A site may lack some of them.
for guard in colonnade-canary colonnade-failover colonnade-heal; do
    systemctl start --no-block $guard 2>/dev/null || true
done
