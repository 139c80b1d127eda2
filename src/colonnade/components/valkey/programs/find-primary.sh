#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# find-primary APP: writes the configuration for this start of the app's Valkey. A server that returns follows the primary on
# which the Sentinels agree now.
set -eu
here=${0%/*}
. "$here/settings"
app=$1
managed=$here/apps/$app
written=/run/valkey-$app/valkey.conf
# The answer with the highest epoch is the newest. A Sentinel that has just started may have an old one.
newest_primary() {
    for member in $MEMBERS; do
        ASK_HOST=$member "$here/ask-sentinel" SENTINEL PRIMARY "$app" 2>/dev/null |
            awk '{ if (NR % 2) key = $0; else value[key] = $0 }
                 END { if (value["ip"]) print value["config-epoch"], value["ip"] }'
    done | sort -n | tail -n 1 | cut -d " " -f 2
}
primary=
for _ in $(seq 20); do
    primary=$(newest_primary)
    [ -z "$primary" ] || break
    sleep 0.2
done
# A primary that has crashed is back within a second, unless it has much to load. Then its replicas would copy it all, too.
is_large() { [ "$(du -sm "$DATA/apps/$app" | cut -f 1)" -ge 32 ]; }
has_current_replica() {
    "$here/ask-sentinel" SENTINEL REPLICAS "$app" | awk '
        NR % 2 { key = $0; next }
        key == "flags" { is_up = $0 == "slave" }
        key == "master-link-down-time" && is_up && $0 >= 0 && $0 < 10000 { found = 1 }
        END { exit !found }'
}
if [ "$primary" = "$ADDRESS" ] && is_large && has_current_replica &&
    "$here/ask-sentinel" SENTINEL FAILOVER "$app" | grep -qE '^(OK|INPROG)'; then
    for _ in $(seq 50); do
        sleep 0.2
        primary=$(newest_primary)
        [ "${primary:=$ADDRESS}" = "$ADDRESS" ] || break
    done
fi
# No Sentinel answers: this is the first start of the site.
primary=${primary:-${MEMBERS%% *}}
# A power cut can leave zeros at the end of the append-only file, which Valkey would refuse at each start. They stand for
# writes of its last second.
manifest=$DATA/apps/$app/appendonlydir/appendonly.aof.manifest checked=/run/colonnade-valkey-$app.checked
if [ -e "$manifest" ] && [ ! -e "$checked" ]; then
    echo y | setpriv --reuid="valkey-$app" --regid="valkey-$app" --init-groups valkey-check-aof --fix "$manifest" | tail -n 1
fi
touch "$checked"
umask 077
cat "$managed/valkey.conf" "$managed/live.conf" >"$written.new"
if [ "$primary" != "$ADDRESS" ]; then
    echo "replicaof $primary $(sed -n 's/^tls-port //p' "$managed/valkey.conf")" >>"$written.new"
fi
[ ! -e "$LOST" ] && [ ! -e "$ONLY_SERVER" ] || echo "min-replicas-to-write 0" >>"$written.new"
chown "valkey-$app:valkey-$app" "$written.new"
mv "$written.new" "$written"
