#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# guard-password APP: lets the app run CONFIG GET on its primary. That would show the password for replication, and an ACL
# cannot hide one setting. But only a replica needs the password: so a Valkey has either the password or the permission.
here=${0%/*}
app=$1
# change PERMISSION SETTING: both in one transaction, so that no client meets a state between them.
change() { printf 'MULTI\nACL SETUSER %s %s\nCONFIG SET %s\nEXEC\n' "$app" "$1" "$2" | "$here/ask" "$app" >/dev/null; }
as_primary() { change '+config|get' 'primaryauth ""'; }
as_replica() { change '-config|get' "$(grep '^primaryauth ' "$here/apps/$app/live.conf")"; }
is_empty() { case $settings in *"\"$1\",\"\""*) true ;; *) false ;; esac; }

# The connection ends with each stop of Valkey.
while :; do
    ASK_SECONDS=0 "$here/ask" "$app" --csv -r -1 -i 0.25 CONFIG GET replicaof primaryauth 2>/dev/null |
        while read -r settings; do
            if is_empty replicaof; then
                is_empty primaryauth || as_primary
            elif is_empty primaryauth; then
                as_replica
            fi
        done
    sleep 1
done
