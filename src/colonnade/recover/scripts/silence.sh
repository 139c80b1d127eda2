#!/bin/sh
# Prints the seconds from this replica's last commit until it knew no primary. PSQL is the command for a query.
at=$($PSQL -c 'SELECT extract(epoch FROM pg_last_xact_replay_timestamp())::bigint' 2>/dev/null) && [ -n "$at" ] || exit 0
# What Patroni logs once a second while it knows no primary.
end=$(journalctl -q -u patroni -o short-unix --since=@$((at + 1)) |
    grep -m 1 -E 'not the healthiest node|not allowed to promote|Error communicating with DCS' | cut -d . -f 1)
echo $((${end:-$(date +%s)} - at + 1))
