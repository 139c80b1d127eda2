#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# on-role-change ACTION ROLE SITE: tells the replicas at once that there is a new primary. Patroni runs this.
#
# A replica that tried to lead as well, and lost, looks again only a second later. Until one follows the new primary nobody
# acknowledges a commit. A change of this key wakes them. Its value must be no number: where `status` is missing, Patroni would
# take that for the position of the last primary.
case $2 in primary | promoted) ;; *) exit 0 ;; esac
. "${0%/*}/settings"
. "${0%/*}/kv"
# A restore leaves it on replicas, and a promotion removes only standby.signal. With it a primary does not start again.
rm -f "$DATA/recovery.signal"
now="woken at $(date +%s%N)"
# All at once: one may be lost with the former primary.
for endpoint in $ETCD; do
    ETCD=$endpoint kv put optime/leader "$now" >/dev/null &
done
wait
