#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Starts a new access log when the current one has half of the space, and keeps one older file. A timer runs this.
set -eu
. "${0%/*}/settings"

if [ -e "$ACCESS_LOG" ]; then
    [ "$(stat -c %s "$ACCESS_LOG")" -gt $(($(numfmt --from=iec "$SPACE") / 2)) ] || exit 0
    mv "$ACCESS_LOG" "$ACCESS_LOG.1"
fi
# nginx writes to the renamed file until it gets the signal: no line is lost.
! systemctl is-active --quiet nginx.service || systemctl kill --kill-whom=main --signal=USR1 nginx.service
