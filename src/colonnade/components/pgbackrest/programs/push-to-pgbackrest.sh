#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# push-to-pgbackrest SEGMENT: PostgreSQL's archive_command, in which pgBackRest wants to find its own name.
#
# A segment waits until all repositories have it. If too many wait, pgBackRest drops them all, also the newest that none has.
# So before that, a repository that does not answer is left out, and only it gets a hole.
. "${0%/*}/settings"
segment=$1
push() { pgbackrest --stanza="$STANZA" "$@" archive-push "$segment"; }

# A switchover waits for the last segment. Asynchronously, pgBackRest would look for the result only now and then: 0.1 to 0.6 s
# later. It fails where one of two repositories does not answer.
grep -q stopping postmaster.pid && push --no-archive-async --io-timeout=2 && exit 0

# A choice holds for a minute: to find out that a server is lost takes seconds.
if [ -z "$(find "$CHOICE" -mmin -1 -size +0 2>/dev/null)" ]; then
    if [ -z "$SINGLE_REPOSITORIES" ] || [ "$(find pg_wal/archive_status -name '*.ready' | wc -l)" -le "$BACKLOG" ]; then
        push
        exit
    fi
    set --
    for config in $SINGLE_REPOSITORIES; do
        push --config="$config" --no-archive-async --io-timeout=3 --reset-archive-push-queue-max && set -- "$@" "$config"
    done
    if [ $# = 1 ]; then
        echo "archive-push: for a minute WAL goes only to the repository of $1" >&2
        echo "$1" >"$CHOICE"
    else
        echo "$ALL_REPOSITORIES" >"$CHOICE"
    fi
fi
push --config="$(cat "$CHOICE")"
