#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Starts a new access log, and keeps one older file. A timer runs this after is-rotation-due.
set -eu
. "${0%/*}/settings"

[ ! -e "$ACCESS_LOG" ] || mv "$ACCESS_LOG" "$ACCESS_LOG.1"
# nginx writes to the renamed file until it gets the signal: no line is lost.
! systemctl is-active --quiet nginx.service || systemctl kill --kill-whom=main --signal=USR1 nginx.service
