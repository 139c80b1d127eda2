#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# A deploy or an apply that dies leaves servers drained. Timers undrain them, but no timer survives a reboot.
set -u
. "${0%/*}/settings"
status=0
for lease in "$LEASES"/*; do
    [ -e "$lease" ] || continue
    # A power cut has left it half written, before its drain began.
    case $lease in *.colonnade-new) continue ;; esac
    systemctl --quiet is-active "${lease##*/}.timer" || /bin/sh "$lease" || status=1
done
exit $status
