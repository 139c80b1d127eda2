#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Writes dynamic.json to the cluster's configuration in etcd, and restarts PostgreSQL on this server if a parameter needs it.
# If it does not start, the cluster gets its former configuration back.
set -eu
. "${0%/*}/settings"
control() { patronictl -c "$CONFIG" "$@"; }
answers() { curl -sf -m 2 -o /dev/null --cacert "$CA" "$PATRONI/health"; }
# Patroni reads the configuration once a second.
is_pending() {
    sleep 3
    curl -s -m 2 --cacert "$CA" "$PATRONI/patroni" | grep -q '"pending_restart": *true'
}

former=$(control show-config)
# `colonnade recover` lets commits go without a replica. `heal` ends that when one streams again.
case $former in *colonnade_without_replica*) set -- $COMMIT_ALONE ;; esac
# So does a primary that gets its first replicas: writes would hang until one has copied the database.
case $former in *"synchronous_mode: false"*) ! grep -q '"synchronous_mode_strict": true' "$DYNAMIC" || set -- $COMMIT_ALONE ;; esac
control edit-config --force --quiet --replace "$DYNAMIC" "$@"
is_pending || exit 0
control restart "$SITE" "$SERVER" --pending --force
while [ -n "$("${0%/*}/progress")" ]; do sleep 1; done
sleep 2
if ! answers; then
    echo "$former" | control edit-config --force --quiet --replace -
    echo "PostgreSQL did not start with the new settings; the cluster has the former ones again" >&2
    exit 1
fi
is_pending || exit 0
# A replica may not allow fewer connections, workers or locks than its primary. So for a lower value the primary goes first.
control restart "$SITE" --role primary --pending --force
sleep 3
control restart "$SITE" "$SERVER" --pending --force
