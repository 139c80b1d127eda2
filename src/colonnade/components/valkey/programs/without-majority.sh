#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# While the file $LOST exists, the cache serves without a majority of Sentinels and without a replica. Otherwise it needs both.
set -eu
here=${0%/*}
. "$here/settings"
is_down() { "$here/ask-sentinel" SENTINEL PRIMARY "$1" | grep -q s_down; }
for app in $APPS; do
    needed=$(sed -n 's/^min-replicas-to-write //p' "$here/apps/$app/valkey.conf")
    [ ! -e "$LOST" ] && [ ! -e "$ONLY_SERVER" ] || needed=0
    "$here/ask" "$app" CONFIG SET min-replicas-to-write "$needed" >/dev/null
    [ -e "$LOST" ] && is_down "$app" || continue
    for _ in $(seq 30); do
        # This needs no vote. While one is under way, Sentinel refuses another.
        answer=$("$here/ask-sentinel" SENTINEL FAILOVER "$app")
        sleep 2
        is_down "$app" || continue 2
    done
    echo "$app: Sentinel promotes no replica: $answer" >&2
    exit 1
done
