#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# verify [now]: restores the newest good backup beside the running database and checks every page and index. METRICS has the result.
# Without `now` only on a replica: the primary has enough to do.
set -eu
. "${0%/*}/sandbox"
name_copy verification
[ "${1-}" = now ] || [ "$MEMBERS" = 1 ] || [ -e "$DATA/standby.signal" ] || exit 0

report() {
    cat >"$METRICS.part" <<END
# TYPE colonnade_backup_verified gauge
colonnade_backup_verified $1
# TYPE colonnade_backup_verification_timestamp_seconds gauge
colonnade_backup_verification_timestamp_seconds $(date +%s)
# TYPE colonnade_backup_recovery_seconds gauge
colonnade_backup_recovery_seconds ${recovery-0}
# TYPE colonnade_backup_lost_seconds gauge
colonnade_backup_lost_seconds ${lost-0}
END
    mv "$METRICS.part" "$METRICS"
}
finish() {
    status=$?
    remove_copy
    # An interrupted run says nothing about the backup.
    [ $status = "$INTERRUPTED" ] || report $((status == 0))
}
lock_copy
trap finish EXIT

remove_copy
began=$(date +%s)
restore_newest
recovery=$(($(date +%s) - began))
newest=$(ask "SELECT extract(epoch FROM coalesce(pg_last_xact_replay_timestamp(), checkpoint_time))::bigint FROM pg_control_checkpoint()")
lost=$((began > newest ? began - newest : 0))
with_progress "checks tables and indexes" as_postgres "$BIN/pg_amcheck" --progress -h "$SOCKET" --all --install-missing --jobs=1
[ ! -e "${0%/*}/verify-uploads" ] || . "${0%/*}/verify-uploads"
systemctl stop "$UNIT"
with_progress "checks pages" as_postgres "$BIN/pg_checksums" --progress --check -D "$FOLDER"
echo "restored in $recovery s; the newest commit in it was $lost s old"
