#!/bin/sh
# Removes the drop-in HOLD, so that Patroni can start, and what a replay in UNIT has left in WORK and DATA.
set -eu
[ -e "$HOLD" ] || exit 0
systemctl stop "$UNIT.*"
[ ! -e "$DATA/recovery.signal" ] || mv "$DATA/recovery.signal" "$DATA/standby.signal"
rm -rf "$WORK" "$HOLD"
sync -f "${HOLD%/*}"
systemctl daemon-reload
