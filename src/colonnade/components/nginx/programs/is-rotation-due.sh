#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Exits 0 when the access log has half of the space, or is missing.
. "${0%/*}/settings"

[ ! -e "$ACCESS_LOG" ] || [ "$(stat -c %s "$ACCESS_LOG")" -gt $(($(numfmt --from=iec "$SPACE") / 2)) ]
