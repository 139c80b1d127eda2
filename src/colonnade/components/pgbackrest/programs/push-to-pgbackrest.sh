#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# push-to-pgbackrest SEGMENT: PostgreSQL's archive_command, in which pgBackRest wants to find its own name.
#
# A segment waits until all repositories have it. If too many wait, pgBackRest drops them all, also the newest that none has.
# So before that, a repository that does not answer is left out, and only it gets a hole. On a quiet site too, after two
# minutes: the other repository's backups wait for these segments.
. "${0%/*}/settings"
segment=$1
push() { pgbackrest --stanza="$STANZA" "$@" archive-push "$segment"; }

# A switchover waits for the last segment. Asynchronously, pgBackRest would look for the result only now and then: 0.1 to 0.6 s
# later. It fails where one of two repositories does not answer.
grep -q stopping postmaster.pid && push --no-archive-async --io-timeout=2 && exit 0

if [ -z "$SINGLE_REPOSITORIES" ]; then
    push
    exit
fi

waiting() { find pg_wal/archive_status -name '*.ready' "$@" | wc -l; }
is_held_up() { grep -qsvx all "$CHOICE" || [ "$(waiting)" -gt "$BACKLOG" ] || [ "$(waiting -mmin +2)" -gt 0 ]; }

# A choice holds for a minute: to find out that a server is lost takes seconds.
config=$(find "$CHOICE" -mmin -1 -exec cat {} + 2>/dev/null)
if [ -z "$config" ] && is_held_up; then
    set --
    for single in $SINGLE_REPOSITORIES; do
        timeout 5 pgbackrest --stanza="$STANZA" --config="$single" --no-archive-async --reset-archive-push-queue-max \
            archive-push "$segment" && set -- "$@" "$single"
    done
    config=all
    [ $# != 1 ] || { config=$1; echo "archive-push: for a minute WAL goes only to the repository of $1" >&2; }
    echo "$config" >"$CHOICE"
fi
case ${config:-all} in
# The push goes on in the background. PostgreSQL calls again, and the backlog is looked at again.
all) push --archive-timeout=5 ;;
# A folder of its own: the push to all may hold its lock for long.
*) push --config="$config" --spool-path="$CHOICE.spool" --lock-path="$CHOICE.spool" ;;
esac
