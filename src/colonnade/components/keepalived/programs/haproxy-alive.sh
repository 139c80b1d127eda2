#!/bin/bash
# managed by colonnade: change colonnade.toml and apply, not this file
# Returns 0 while this load balancer may hold virtual addresses. watch-haproxy sources this every second, so it starts no
# process in the usual case: one request to the local HAProxy. If HAProxy is dead, the connection is refused at once. A
# slow answer of an overloaded server is waited for, since moving the address would only add to its load.
. "${0%/*}/settings"
# Drained: another load balancer holds the addresses.
[[ ! -e $DRAINED ]] || return 1
exec 3<>/dev/tcp/127.0.0.1/8405 || return 1
# `/neighbours` also fails when HAProxy can connect to no other server. After `colonnade recover` there may be none.
path=/alive
[[ -z $NEIGHBOURS || -e $LOST_SERVERS ]] || path=/neighbours
printf 'GET %s HTTP/1.0\r\n\r\n' $path >&3
read -r -t "$ANSWER_SECONDS" line <&3
[[ $line != *" 200 "* ]] || return 0
[[ -n $NEIGHBOURS && $line == *" 503 "* ]] || return 1

# One answer to a ping proves that this server receives packets. Without any it may still send them, and would keep an
# address that no client can reach.
pings=()
for neighbour in $NEIGHBOURS; do
    ping -nqc1 -W0.5 "$neighbour" >/dev/null &
    # `jobs -p` afterwards would leave out those that have ended.
    pings+=($!)
done
for ping in "${pings[@]}"; do
    ! wait "$ping" || return 0
done
return 1
