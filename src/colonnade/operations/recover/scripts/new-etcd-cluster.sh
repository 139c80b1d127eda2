#!/bin/sh
# Makes the data of a stopped etcd that of a cluster with one MEMBER, and runs the script WRITE_KEYS in that cluster.
# It runs as etcd, on a copy that no other server reaches. An interruption leaves the old data or the finished new data.
#
# --force-new-cluster keeps the cluster's ID, so a lost member that returns learns that it was removed. But it drops the
# last entries of the log, which the member's database may have applied already. A new member that replayed this log would
# hold other data. So the log is cut off by a snapshot, and each new member gets a copy of the database.
set -eu
new=$DATA.new
ENDPOINT=https://127.0.0.1:2379
newest_snapshot() { find "$new/member/snap" -name '*.snap' | sort | tail -n 1; }
# A write is lost while the log is still shorter than what the database has applied.
write() { "$ASK" "$ENDPOINT" --command-timeout=1s del /colonnade/nothing >/dev/null 2>&1; }
# await WHAT COMMAND…: repeats the command for two minutes, while etcd runs.
await() {
    what=$1 deadline=$(($(date +%s) + 120))
    shift
    until "$@"; do
        kill -0 "$etcd" && [ "$(date +%s)" -lt $deadline ] || { echo "etcd $what" >&2; exit 1; }
        sleep 0.2
    done
}
has_new_snapshot() { write && [ "$(newest_snapshot)" != "$before" ]; }

rm -rf "$new"
[ ! -d "$DATA" ] || cp -a "$DATA" "$new"
(
    set -a
    # shellcheck source=/dev/null
    . "$ENVIRONMENT"
    exec env -u ETCD_LISTEN_METRICS_URLS ETCD_DATA_DIR="$new" \
        ETCD_LISTEN_CLIENT_URLS=$ENDPOINT ETCD_LISTEN_PEER_URLS=https://127.0.0.1:2380 \
        ETCD_INITIAL_CLUSTER="$MEMBER" ETCD_FORCE_NEW_CLUSTER=true ETCD_SNAPSHOT_COUNT=1 etcd
) &
etcd=$!
trap 'kill "$etcd" 2>/dev/null || true' EXIT
await "takes no writes as a cluster of one member" write
sh -c "$WRITE_KEYS"
before=$(newest_snapshot)
await "writes no snapshot" has_new_snapshot
kill "$etcd"
wait "$etcd" || true

sync -f "$new"
rm -rf "$DATA.removed"
[ ! -d "$DATA" ] || mv "$DATA" "$DATA.removed"
mv "$new" "$DATA"
sync -f "$DATA"
