#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# The primary runs roles.sql. A replica waits until it has replicated the result. This holds if the primary changes meanwhile.
# `apply-roles again` runs it even if it has run before.
set -eu
. "${0%/*}/settings"
wanted=$(sed -n "s/^COMMENT ON DATABASE postgres IS 'colonnade roles \(.*\)';$/\1/p" "$ROLES")
sql() { runuser -u postgres -- psql -qAtX -h "$SOCKETS" "$@"; }
current() { sql -c "SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = 'postgres'"; }
is_done() { [ "$(current)" = "colonnade roles $wanted" ]; }
for _ in $(seq 120); do
    case $(sql -c 'SELECT pg_is_in_recovery()' 2>&1) in
    f) { [ "${1-}" != again ] && is_done; } || sql -f - <"$ROLES"; exit 0 ;;
    t) ! is_done || exit 0 ;;
    esac
    sleep 0.5
done
echo "no primary has run $ROLES within a minute" >&2
exit 1
