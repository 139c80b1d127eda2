#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Prints one line while this server gets a copy of the database or replays WAL before it accepts connections. The line changes
# for as long as that makes progress.
. "${0%/*}/settings"
process_of() { grep -lsx "$1" /proc/[0-9]*/comm | head -n 1 | cut -d / -f 3; }

pid=$(process_of pg_basebackup)
if [ -n "$pid" ]; then
    # "  1024/4096 kB (25%), 0/1 tablespace", once a second. Before the first line it waits for a checkpoint, after the last
    # for the disk.
    journalctl --quiet --output=short-unix --lines=30 _PID="$pid" --boot --grep=' kB \([0-9]+%\)' | sort -n |
        awk -v now="$(date +%T)" '
            { split($4, kB, "/"); at = $1; if (NR == 1) { first_at = at; first = kB[1] } }
            END {
                printf "copies the database: "
                if (!NR || kB[1] >= kB[2]) { print "waits for the disk, at " now; exit }
                printf "%d of %d MB", kB[1] / 1000, kB[2] / 1000
                left = kB[1] > first ? (kB[2] - kB[1]) * (at - first_at) / (kB[1] - first) : -1
                print (left < 0 ? "" : left < 100 ? sprintf(", %d s left", left) : sprintf(", %d min left", left / 60 + 0.5))
            }'
    exit 0
fi
if grep -qas 'application_name=colonnade-[v]erify' /proc/[0-9]*/cmdline; then
    echo "waits until the primary has verified its pages, at $(date +%T)"
    exit 0
fi
pid=$(process_of pg_rewind)
[ -z "$pid" ] || exec awk '$1 == "rchar:" { printf "rewinds: %d MB read\n", $2 / 1e6 }' "/proc/$pid/io"
grep -qs '^starting' "$DATA/postmaster.pid" || exit 0
cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' '\n' | sed -n "s/^postgres: $SITE: startup recovering /replays WAL: /p"
