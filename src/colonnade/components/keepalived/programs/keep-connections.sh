#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# keep-connections ADDRESS: a virtual address has moved to another load balancer. Connections to it that are open here go on:
# the firewall of the new holder sends their packets to each load balancer that has pinged the address in the last second.
# This program does so until the last of them has ended.
. "${0%/*}/settings"
ping -nq -i 0.1 -w 5 "$1" >/dev/null &
# The packets are for an address that this server no longer has. The firewall marks them.
case $1 in *:*) family=-6 ;; *) family=-4 ;; esac
ip $family route replace local default dev lo table "$TABLE"
ip $family rule show | grep -q "lookup $TABLE" || ip $family rule add fwmark "$MARK" lookup "$TABLE"
wait
while [ "$(ss -Htn state established src "$1")" ] && [ -z "$(ip -o addr show to "$1")" ]; do
    ping -nq -i 0.1 -w 5 "$1" >/dev/null
done
