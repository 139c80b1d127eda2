#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# keep put|get|rm NAME, or keep ls: files beside the backups, encrypted with the same passphrase. Before the first put, ls
# finds out whether the bucket is this database's.
# keep live APP-….json: makes a copy of that file APP.json. keep partner ls|get NAME: reads the partner's files.
set -eu
. "${0%/*}/settings"
PGBACKREST_CIPHER_PASS=$(sed -n 's/^repo1-cipher-pass=//p' "$CONFIG")
export PGBACKREST_CIPHER_PASS
ask() { setpriv --reuid=postgres --regid=postgres --init-groups pgbackrest --config="$CONFIG" "$@"; }
if [ "$1" = partner ]; then
    CONFIG=$PARTNER_CONFIG
    ask "repo-$2" "releases${3:+/$3}"
    exit
fi
case $1 in
ls)
    # After the loss of all servers, the release that was live then stays until its database is back.
    id=$(setpriv --reuid=postgres --regid=postgres --init-groups psql -h "$SOCKETS" -d postgres \
        -Atqc "SELECT system_identifier FROM pg_control_system()")
    # The last database is the current one. The others are those of lost servers, which may have returned.
    info=$(ask --stanza="$STANZA" --output=json info)
    if ! printf %s "$info" | grep -o '"system-id":[0-9]*' | tail -n 1 | grep -q ":$id$"; then
        # pgBackRest succeeds also when it cannot read a repository, and gives that repository this code.
        case $info in
        *'"code":99'*) echo "the bucket does not answer, or cannot be read" >&2 ;;
        *) echo "the bucket has no backups of this database" >&2 ;;
        esac
        exit 1
    fi
    ask repo-ls releases
    ;;
live)
    index=$(ask repo-get "releases/$2")
    printf %s "$index" | ask repo-put "releases/${2%-*}.json"
    ;;
rm) ask repo-rm "releases/$2" ;;
*) ask "repo-$1" "releases/$2" ;;
esac
