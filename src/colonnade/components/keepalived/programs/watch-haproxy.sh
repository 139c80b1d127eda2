#!/bin/bash
# managed by colonnade: change colonnade.toml and apply, not this file
# Writes into a file, which keepalived watches, whether this load balancer may hold virtual addresses: 0 if so, else 1.
# keepalived itself must not start programs. For that the kernel makes it wait for a lock that any other process may hold,
# on a busy server for 0.4 s, and another load balancer takes an address after 0.3 s of silence.
. "${0%/*}/settings"
said=
while :; do
    # A subshell costs a third of a new bash. The check has its own timeouts.
    if (. "${0%/*}/haproxy-alive"); then lost=0; else lost=1; fi
    [ "$lost" = "$said" ] || echo "$lost" >"$LOST"
    said=$lost
    sleep 1
done
