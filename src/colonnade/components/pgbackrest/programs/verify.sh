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
lock_copy
trap 'status=$?; remove_copy; report $((status == 0))' EXIT

remove_copy
began=$(date +%s)
restore_newest
recovery=$(($(date +%s) - began))
newest=$(ask "SELECT extract(epoch FROM coalesce(pg_last_xact_replay_timestamp(), checkpoint_time))::bigint FROM pg_control_checkpoint()")
lost=$((began > newest ? began - newest : 0))
echo "progress: checks all tables and indexes"
as_postgres "$BIN/pg_amcheck" -h "$SOCKET" --all --install-missing --jobs=1
[ ! -e "${0%/*}/verify-uploads" ] || . "${0%/*}/verify-uploads"
systemctl stop "$UNIT"
as_postgres "$BIN/pg_checksums" --check -D "$FOLDER" >/dev/null
echo "restored in $recovery s; the newest commit in it was $lost s old"
