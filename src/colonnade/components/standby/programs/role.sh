#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# role mark: from now on the database, the uploads and the apps do not start here, and visitors go to the partner.
# role stop: ends them too. `role fence` does both, without waiting.
# role unmark: lets them start again. `role start` starts them.
set -eu
. "${0%/*}/settings"
# No apply knows this file, so the apply of an older colonnade cannot start the database either.
HOLD=$UNITS/patroni.service.d/90-stands-by.conf

# Prints a pattern for each unit that rests on a standby. Unlike a name, a pattern may match no unit.
resting() { find "$UNITS" -name "$CONDITION" -printf '%h\n' | sed 's,.*/,,; s/\.d$//; s/@\./@*./; s/e$/[e]/'; }
enabled() { resting | xargs -I PATTERN find "$UNITS/multi-user.target.wants" -name PATTERN -printf '%f\n'; }

mark() {
    mkdir -p "${HOLD%/*}"
    printf '[Unit]\nConditionPathExists=!%s\n' "$STANDS_BY" >"$HOLD"
    : >"$STANDS_BY"
    sync "$HOLD" "${HOLD%/*}" "$STANDS_BY" "${STANDS_BY%/*}"
    sh -c "$PASS_VISITORS_ON"
}
start() { enabled | xargs -r systemctl start --no-block; }

case $1 in
mark) mark ;;
stop)
    resting | xargs -r systemctl stop
    # None of them starts, and `plan` learns from their conditions that they rest.
    start
    ;;
fence)
    # The database stops even if the disk is full.
    mark || true
    resting | xargs -r systemctl stop --no-block
    ;;
unmark)
    rm -f "$DISPENSABLE" "$FOLLOWS"
    [ ! -e "${FOLLOWS%/*}" ] || sync "${FOLLOWS%/*}"
    rm -f "$STANDS_BY" "$HOLD" "$FROZEN"
    sync "${STANDS_BY%/*}"
    ;;
start) start ;;
esac
