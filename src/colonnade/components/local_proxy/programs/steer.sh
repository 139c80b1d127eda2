#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Carries out one verdict of the local proxy for the apps on the direct path, and answers `done`:
#   open SERVER   they may reach only this server's PostgreSQL, and their sessions on the other servers end
#   hold          they may reach none, so that new connections wait in the proxy
#   close         their sessions end too
set -eu
# shellcheck source=/dev/null
. "${0%/*}/settings"
read -r verdict primary

element='' others=''
for member in $MEMBERS; do
    address=${member#*=}
    case $address in
    *:*) family=ip6 host="[$address]" ;;
    *) family=ip host=$address ;;
    esac
    if [ "${member%%=*}" = "$primary" ]; then
        element="add element inet colonnade primary_$family { $address }"
    else
        others="${others:+$others or }dst $host"
    fi
done

printf '%s\n' "flush set inet colonnade primary_ip" "flush set inet colonnade primary_ip6" "$element" >"$RULES/new"
mv "$RULES/new" "$RULES/primary.nft"
nft -f "$RULES/primary.nft"

if [ "$verdict" != hold ] && [ -n "$others" ]; then
    # ss cannot select by user, and the proxy and PostgreSQL have connections to those servers too.
    sessions="dport = :5432 and ( $others )"
    # shellcheck disable=SC2086
    users=$(id -u $ACCOUNTS)
    ports=$(ss -HOtne "$sessions" | grep -wF "$(echo "$users" | sed 's/^/uid:/')" | awk '
        { sub(/.*:/, "", $4); printf "%ssport = :%s", (NR > 1 ? " or " : ""), $4 }')
    [ -z "$ports" ] || ss -HKtn "$sessions and ( $ports )" >/dev/null
fi
echo 'done'
