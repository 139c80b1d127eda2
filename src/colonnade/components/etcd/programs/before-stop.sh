#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Runs before systemd ends etcd. A leader hands over to another member, so that the cluster needs no election.
set -u
here=${0%/*}
. "$here/settings"
ask() { "$here/ask" "$@"; }
# Of: endpoint, id, version, size of the database, is leader, …
status_field() { ask "$1" endpoint status 2>/dev/null | cut -d, -f "$2" | tr -d ' '; }

# systemd also runs this after a crash.
[ -n "${MAINPID:-}" ] || exit 0
[ "$(status_field "$CLIENT_URL" 5)" = true ] || exit 0
for endpoint in $OTHERS; do
    # etcdctl would repeat a refused connection until its timeout; curl returns at once.
    curl -s -m 2 -o /dev/null --cacert "$CA" --cert "$CERTIFICATE" --key "$KEY" "$endpoint/health" || continue
    ! ask "$CLIENT_URL" move-leader "$(status_field "$endpoint" 2)" || break
done
