#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# keep-connections ADDRESS: a virtual address has moved to another load balancer. Connections to it that are open here go on:
# the firewall of the new holder sends their packets to each load balancer that has just pinged the address.
# This program does so until the last of them has ended, with one process: a busy server takes seconds to start another.
. "${0%/*}/settings"
ping -nq -i 0.1 "$1" >/dev/null &
trap 'kill $!' EXIT
# The packets are for an address that this server no longer has. The firewall marks them.
case $1 in *:*) family=-6 ;; *) family=-4 ;; esac
ip $family route replace local default dev lo table "$TABLE"
ip $family rule show | grep -q "lookup $TABLE" || ip $family rule add fwmark "$MARK" lookup "$TABLE"
while sleep 5 && [ "$(ss -Htn state established src "$1")" ] && [ -z "$(ip -o addr show to "$1")" ]; do :; done
