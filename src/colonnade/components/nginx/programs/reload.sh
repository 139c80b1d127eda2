#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# reload MASTER: reloads nginx, and waits until the former workers have closed their idle connections.
# They never do that if nginx refuses its files.
set -eu

former=$(grep -lsx "PPid:.$1" /proc/[0-9]*/status || true)
kill -HUP "$1"
for status in $former; do
    # Afterwards the title ends with "is shutting down".
    while grep -qszx 'nginx: worker process *' "${status%/*}/cmdline"; do sleep 0.05; done
done
