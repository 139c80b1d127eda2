#!/bin/sh
# Fails if one of the $RELAYS leaves a connection unanswered. A relay that refuses is stopped, and not behind a firewall.
for relay in $RELAYS; do
    timeout 10 socat -u /dev/null "TCP:$relay" 2>/dev/null
    if [ $? = 124 ]; then
        echo "no answer from $relay: open that port in the firewall between the servers, then apply again"
        exit 1
    fi
done
