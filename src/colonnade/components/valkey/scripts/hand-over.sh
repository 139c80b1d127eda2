#!/bin/sh
# On the primary of APP's Valkey: makes a replica the primary, and loses no write.
# Sentinel alone would promote one while this server still takes writes, and demote this one 8 s later.
set -u
ask() { "$ASK" "$APP" "$@" | tr -d '\r'; }
primary() { "$ASK_SENTINEL" SENTINEL GET-PRIMARY-ADDR-BY-NAME "$APP" | xargs; }
# within SECONDS COMMAND
within() {
    end=$(($(date +%s) + $1))
    until "$2"; do
        [ "$(date +%s)" -le "$end" ] || return 1
        sleep 0.1
    done
}
have_all() {
    ask INFO replication | awk -F 'offset=' -v all="$written" '/^slave[0-9]+:.*state=online/ && $2 + 0 < all { exit 1 }'
}
has_moved() { new=$(primary) && [ -n "$new" ] && [ "$new" != "$old" ]; }

old=$(primary)
[ "${old% *}" = "$ADDRESS" ] || exit 0
# The pause ends by itself if this script does not get to its end.
trap 'ask CLIENT UNPAUSE >/dev/null' EXIT
ask CLIENT PAUSE 20000 WRITE >/dev/null
written=$(ask INFO replication | sed -n 's/^master_repl_offset://p')
# If one stays behind, Sentinel prefers another.
within 2 have_all
answer=$("$ASK_SENTINEL" SENTINEL FAILOVER "$APP")
case $answer in OK | INPROG*) ;; *) echo "$APP: $answer" >&2 && exit 1 ;; esac
within 10 has_moved || { echo "$APP: Sentinel promotes no replica" >&2 && exit 1; }
# Clients repeat a command whose connection has ended, but not one that a replica has refused.
printf 'MULTI\nCLIENT KILL TYPE normal\nREPLICAOF %s\nEXEC\n' "$new" | ask >/dev/null
