#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# on-release FIFO: keepalived starts this once, and writes a line for each change: INSTANCE "address_1" BACKUP 190
while read -r _ instance state _; do
    case $state in BACKUP | FAULT) ;; *) continue ;; esac
    . "${0%/*}/settings"
    number=${instance#\"address_}
    "$RELEASED" "$(echo "$ADDRESSES" | cut -d ' ' -f "${number%\"}")" &
    # A reloaded HAProxy asks its clients for new connections, which reach the new holder. Once for all addresses.
    if [ "$instance $state" = '"address_1" FAULT' ] && grep -qs 1 "$SLOW"; then
        systemctl kill --signal=USR2 --kill-whom=main haproxy.service &
    fi
done <"$1"
