#!/bin/bash
# managed by colonnade: change colonnade.toml and apply, not this file
# Writes into a file, which keepalived watches, whether this load balancer may hold virtual addresses: 0 if so, else 1.
# keepalived itself must not start programs. For that the kernel makes it wait for a lock that any other process may hold,
# on a busy server for 0.4 s, and another load balancer takes an address after 0.3 s of silence.
. "${0%/*}/settings"
# Nothing arrives in this pipe. To wait for it replaces `sleep`: a new process costs more than the check.
exec 4<> <(:)
# A connection that HAProxy resets is a failed check, not the end of this program.
trap "" PIPE
reported=
while :; do
    # The check has its own timeouts.
    if . "${0%/*}/haproxy-alive"; then lost=0; else lost=1; fi
    exec 3>&-
    [ "$lost" = "$reported" ] || echo "$lost" >"$LOST"
    reported=$lost
    read -r -t 1 -u 4
done
