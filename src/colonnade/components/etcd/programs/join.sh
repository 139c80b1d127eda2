#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Runs before each start of etcd. A member without data joins the existing cluster, or makes a new one with the other
# members. `join vote` runs after the start: it promotes a learner that has caught up to a voter. etcd accepts one learner
# at a time. So members join one after the other, and the quorum never depends on one that has not caught up.
set -eu
here=${0%/*}
. "$here/settings"
ask() { "$here/ask" "$@"; }

# Sets `endpoint` and `members` from the first other member that answers for a quorum. One line for each member:
# id, started|unstarted, name, peer URL, client URL, is learner.
find_cluster() {
    for endpoint in $OTHERS; do
        # etcdctl would repeat a refused connection until its timeout; curl returns at once.
        curl -s -m 2 -o /dev/null --cacert "$CA" --cert "$CERTIFICATE" --key "$KEY" "$endpoint/health" || continue
        members=$(ask "$endpoint" member list 2>/dev/null) && return 0
    done
    members=
    return 1
}
# This server's line, by its peer URL: a member that has not started has no name.
own_line() { echo "$members" | awk -F', ' -v peer="$PEER_URL" '$4 == peer'; }
own_field() { own_line | cut -d, -f "$1" | tr -d ' '; }

if [ "${1:-}" = vote ]; then
    [ -n "$OTHERS" ] || exit 0
    # The only member after a recovery has no other to ask, and Patroni waits for this unit at boot.
    # Of: endpoint, id, version, size of the database, is leader, is learner, …
    [ "$(ask "$CLIENT_URL" endpoint status 2>/dev/null | cut -d, -f 6 | tr -d ' ')" != false ] || exit 0
    for _ in $(seq 120); do
        find_cluster && { [ "$(own_field 6)" = true ] || exit 0; ask "$endpoint" member promote "$(own_field 1)" && exit 0; }
        sleep 0.5
    done
    exit 0
fi

echo "ETCD_INITIAL_CLUSTER=$INITIAL_CLUSTER" >"$MEMBERS_FILE"
echo ETCD_INITIAL_CLUSTER_STATE=new >>"$MEMBERS_FILE"
# No quorum: this is the first start of the site, or of a cluster whose members still have their data.
if ! find_cluster; then
    [ ! -d "$DATA/member" ] && [ -e "$HAS_DATABASE" ] || exit 0
    # In a new cluster Patroni would create an empty database.
    echo "this site has had a database, and no majority of etcd answers: colonnade recover"
    exit 1
fi
if [ -d "$DATA/member" ]; then
    [ -z "$(own_line)" ] || exit 0
    # Its server is being removed, and systemd has restarted etcd.
    removed=$(ask "$endpoint" get --print-value-only "$REMOVED/$SERVER")
    [ -z "$removed" ] || { echo "$SERVER was removed from the cluster, and does not join it again for ten minutes"; exit 1; }
    # Removed while its server was down: with this data etcd would never start.
    rm -rf "$DATA.removed"
    mv "$DATA" "$DATA.removed"
fi
# The cluster has it as a started member, but its disk is empty: it joins as a new one.
[ -z "$(own_field 5)" ] || { ask "$endpoint" member remove "$(own_field 1)"; find_cluster; }
for _ in $(seq 120); do
    [ -z "$(own_line)" ] || break
    ask "$endpoint" member add "$SERVER" --learner --peer-urls="$PEER_URL" >/dev/null || sleep 0.5
    find_cluster || sleep 0.5
done
[ -n "$(own_line)" ]
echo "$members" | awk -F', ' -v name="$SERVER" -v peer="$PEER_URL" '
    { all = all (NR > 1 ? "," : "") ($4 == peer ? name : $3) "=" $4 }
    END { print "ETCD_INITIAL_CLUSTER=" all; print "ETCD_INITIAL_CLUSTER_STATE=existing" }' >"$MEMBERS_FILE"
