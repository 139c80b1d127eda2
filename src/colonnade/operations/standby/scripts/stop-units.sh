#!/bin/sh
# Stops the units that match UNITS, and kills what is left of them after SECONDS_LEFT.
set -u
set -f
timeout "$SECONDS_LEFT" systemctl stop $UNITS && exit 0
systemctl kill --signal=KILL $UNITS
systemctl stop $UNITS || exit
# A unit that was killed has not failed by itself. systemd may have forgotten an instance already.
systemctl reset-failed $UNITS 2>/dev/null || true
