#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# fetch-wal get FOLDER SPOOL NAME PATH: the restore_command of a restore in FOLDER.
# A copy of the database can connect to nothing. Its restore_command is `fetch-wal ask`, with the same arguments. That passes
# the request through two pipes in SPOOL to `fetch-wal serve FOLDER SPOOL`, which runs outside the copy's unit.
. "${0%/*}/settings"
# A site that stands by reads its partner's backups.
[ ! -e "${STANDS_BY-}" ] || export PGBACKREST_CONFIG="$PARTNER_CONFIG"
folder=$2 spool=$3

# PostgreSQL takes any status up to 125 for the end of the archive, also that of a storage that does not answer.
get() {
    for pause in 2 10 0; do
        [ ! -e "${FROZEN-}" ] || return 1
        pgbackrest --stanza="$STANZA" --pg1-path="$folder" --spool-path="$spool" --lock-path="$spool" archive-get "$1" "$folder/$2"
        status=$?
        [ $status -gt 1 ] || return $status
        sleep $pause
    done
    return 255
}

case $1 in
get) get "$4" "$5" ;;
ask)
    echo "$4 $5" >"$spool/request" && read -r status <"$spool/answer"
    exit "${status:-255}"
    ;;
serve)
    while read -r name path <"$spool/request"; do
        get "$name" "$path"
        echo $? >"$spool/answer"
    done
    ;;
esac
