#!/bin/sh
# Adds the relay's $SECTIONS to the local proxy's present $CONFIG, unless it has them.
set -e
if ! grep -qx 'frontend relay' "$CONFIG"; then
    cp -p "$CONFIG" "$CONFIG.relay"
    sed -i -e '/^ *tune\.bufsize /d' -e '/^ *tune\.http\.maxhdr /d' \
        -e "/^global\$/a\\    tune.bufsize $BUFFER\\n    tune.http.maxhdr 260" "$CONFIG.relay"
    printf %s "$SECTIONS" >>"$CONFIG.relay"
    haproxy -c -q -f "$CONFIG.relay"
    sync "$CONFIG.relay"
    mv "$CONFIG.relay" "$CONFIG"
fi
