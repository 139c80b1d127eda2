#!/bin/sh
# As is-haproxy-idle, for all workers of the MASTER socket: also those that a reload has replaced.
workers=$(echo 'show proc' | timeout 2 socat stdio "$MASTER" 2>/dev/null | awk '$2 == "worker" { print $1 }')
for worker in $workers; do
    echo "@!$worker show stat $ROWS" | timeout 2 socat stdio "$MASTER"
done | awk -F, "$CONDITION"' { n += $5 } END { exit n > 0 }'
