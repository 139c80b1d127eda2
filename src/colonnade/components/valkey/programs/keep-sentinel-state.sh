#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Writes the configuration for this start of Sentinel. Sentinel stores its state in its configuration file: that state is
# kept, and everything else is renewed.
set -eu
here=${0%/*}
. "$here/settings"
state=$STATE/sentinel.conf
[ -f "$state" ] || install -m 600 /dev/null "$state"
umask 077
# First the old state, then the managed file, whose groups keep the primary that the Sentinels agreed on.
awk '
    FILENAME == ARGV[1] && $2 == "monitor" { primary[$3] = $4 }
    FILENAME == ARGV[1] && $2 ~ /^(myid|current-epoch)$/ { own = own $0 "\n" }
    FILENAME == ARGV[1] && $2 ~ /^(config-epoch|leader-epoch|known-replica|known-sentinel)$/ {
        learned[$3] = learned[$3] $0 "\n"
    }
    FILENAME == ARGV[1] { next }
    $2 == "monitor" && $3 in primary { $4 = primary[$3] }
    $2 == "monitor" { groups = groups learned[$3] }
    { print }
    END { printf "%s%s", own, groups }
' "$state" "$here/sentinel.conf" >"$state.new"
chown valkey:valkey "$state.new"
sync "$state.new"
mv "$state.new" "$state"
