#!/bin/sh
# Replaces Patroni's keys below PREFIX, through the etcd of this server, while every Patroni is stopped.
set -eu
ask() { "$ASK" https://127.0.0.1:2379 "$@" >/dev/null; }
# Only a member that this key names may become the primary.
ask put "$PREFIX/failsafe" "$CANDIDATE"
# Without this key a blank server would create an empty database.
ask put "$PREFIX/initialize" "$SYSTEM_ID"
ask put "$PREFIX/config" "$CONFIG"
for key in leader failover sync status history optime/leader; do
    ask del "$PREFIX/$key"
done
ask del --prefix "$PREFIX/members/"
ask del --prefix "$PREFIX/stamps/"
