#!/bin/sh
# Starts one worker as the unit UNIT in the network namespace NAMESPACE, and waits until URL answers below UNHEALTHY.
# Its unit file is on standard input. Without URL it only removes the worker.
set -eu
file=/run/systemd/system/$UNIT
if [ -z "$URL" ]; then
    systemctl kill --signal=KILL "$UNIT" 2>/dev/null || true
    systemctl stop "$UNIT" 2>/dev/null || true
    systemctl reset-failed "$UNIT" 2>/dev/null || true
    rm -f "$file"
    exec systemctl daemon-reload
fi
cat >"$file"
systemctl daemon-reload
# The worker listens on the server's address.
ip -n "$NAMESPACE" address replace "$ADDRESS" dev lo
systemctl start "$UNIT"
deadline=$(($(date +%s) + START))
until
    status=$(ip netns exec "$NAMESPACE" curl -sk -m 3 -o /dev/null -w '%{http_code}' -H "Host: $HOST" \
        -H 'X-Forwarded-Proto: https' "$URL" || true)
    [ "$status" -ge 200 ] && [ "$status" -lt "$UNHEALTHY" ]
do
    if [ "$(date +%s)" -ge $deadline ] || ! systemctl --quiet is-active "$UNIT"; then
        echo "the last answer had the status $status"
        journalctl --namespace='*' -u "$UNIT" -I -o cat -n 20 --no-pager
        exit 1
    fi
    sleep 0.2
done
