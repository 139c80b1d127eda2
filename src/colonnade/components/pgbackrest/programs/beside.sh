#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# beside start OPTIONS: restores an earlier state beside the running database, to be read; the options are pgBackRest's.
# `beside stop` removes it.
set -eu
. "${0%/*}/sandbox"
name_copy beside

[ "$1" != start ] || lock_copy
systemctl stop "$UNIT-end.timer" 2>/dev/null || true
remove_copy
[ "$1" = start ] || exit 0
shift
# Nobody must read a copy that has not reached its moment.
trap remove_copy EXIT
restore_copy "$@" --target-action=pause
replay_copy is_paused
# Nobody needs it for longer, and it takes room.
systemd-run --quiet --unit="$UNIT-end" --on-active=1d "$0" stop
ask "SELECT coalesce(pg_last_xact_replay_timestamp()::text, 'before ' || checkpoint_time) FROM pg_control_checkpoint()"
trap - EXIT
