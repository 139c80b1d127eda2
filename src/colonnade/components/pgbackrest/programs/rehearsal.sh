#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# rehearsal start ADDRESS: restores all of the archive beside the running database. App servers can write to this copy.
# `rehearsal stop` removes it.
set -eu
. "${0%/*}/sandbox"
name_copy rehearsal
export PGPORT="$REHEARSAL_PORT"

[ "$1" != start ] || lock_copy
systemctl stop "$UNIT-end.timer" 2>/dev/null || true
remove_copy
[ "$1" = start ] || exit 0
# In case the operator's command does not get to its end.
systemd-run --quiet --collect --unit="$UNIT-end" --on-active=2d "$0" stop
trap remove_copy EXIT
restore_newest -c listen_addresses="$2" -c port="$PGPORT" -c ssl=on -c hba_file="$DATA/pg_hba.conf" \
    -c ident_file="$DATA/pg_ident.conf" -c autovacuum=off
trap - EXIT
