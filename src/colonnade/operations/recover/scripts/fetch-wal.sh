#!/bin/sh
# fetch-wal NAME FILE: copies a file of the archive from the first of the REPOSITORIES that has it.
# It is PostgreSQL's restore_command too: 1 means that no repository has the file, and 255 ends the recovery.
missing=1
# A promotion archives the last segment of the old timeline under another name.
case $1 in *.history) names=$1 ;; *) names="$1 $1.partial" ;; esac
for name in $names; do
    for repository in $REPOSITORIES; do
        pgbackrest --stanza="$STANZA" --repo="$repository" --no-archive-async archive-get "$name" "$2" >&2
        case $? in 0) exit 0 ;; 1) ;; *) missing=255 ;; esac
    done
    [ $missing = 1 ] || break
done
exit $missing
