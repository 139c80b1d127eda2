#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# reset [KEY…]: removes what Patroni knows of the cluster's past, while all Patronis are stopped. After a restore the positions and
# timelines are those of another database, and no member would be fit to lead.
set -eu
. "${0%/*}/settings"
. "${0%/*}/kv"
for key in leader status optime/leader failsafe history sync initialize "$@"; do
    kv deleterange "$key" >/dev/null
done
