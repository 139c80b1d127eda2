#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# Sourced by programs that restore a backup into FOLDER and replay WAL there.
# Commands show the operator each line that begins with `progress: ` or `warning: `.
. "${0%/*}/settings"
# A site that stands by reads its partner's backups.
[ ! -e "${STANDS_BY-}" ] || export PGBACKREST_CONFIG="$PARTNER_CONFIG"
as_postgres() { setpriv --reuid=postgres --regid=postgres --init-groups "$@"; }
control() { LC_ALL=C "$BIN/pg_controldata" "$FOLDER" | sed -n "s/^$1: *//p"; }
fail() { echo "$1" >&2; exit 1; }

# with_progress TEXT COMMAND: runs a command that prints percentages, and passes one of them on every ten seconds.
with_progress() {
    text=$1
    shift
    { "$@" 2>&1 || echo failed; } | awk -W interactive -v text="$text" '
        BEGIN { shown = systime() }
        /^failed$/ { exit 1 }
        match($0, /[0-9.]+%\)/) {
            if (systime() >= shown + 10) {
                printf "progress: %s, %d %%\n", text, substr($0, RSTART, RLENGTH - 2)
                shown = systime()
            }
            next
        }
        !/ P[0-9]+ +(DETAIL|INFO): /'
}

# restore_files OPTIONS: of pgBackRest, whose own timeouts end it when the storage is silent.
# The timeline goes to PostgreSQL directly, which takes its history from any repository. pgBackRest would demand the history
# from the backup's own repository, which may have been away when the timeline began.
restore_files() {
    target_timeline=
    for option; do
        shift
        case $option in --target-timeline=*) target_timeline=${option#*=} option=--target-timeline=current ;; esac
        set -- "$@" "$option"
    done
    with_progress "restores files" \
        as_postgres nice -n "${NICE:-0}" pgbackrest --stanza="$STANZA" --log-level-console=detail "$@" restore || return
    [ -z "$target_timeline" ] || echo "recovery_target_timeline = '$target_timeline'" >>"$FOLDER/postgresql.auto.conf"
}

# replay_activity POSTMASTER: prints a line that changes for as long as PostgreSQL replays WAL or writes its result.
replay_activity() {
    bytes=0 segment=
    for process in $(grep -lsx "PPid:.$1" /proc/[0-9]*/status | cut -d / -f 3); do
        title=$(tr -d '\0' 2>/dev/null <"/proc/$process/cmdline") || continue
        case $title in *": startup"* | *": checkpointer"*) ;; *) continue ;; esac
        segment=$segment$(echo "$title" | grep -oE ' [0-9A-F]{24}' || true)
        bytes=$((bytes + $(awk '/^[rw]char/ { sum += $2 } END { printf "%.0f", sum }' "/proc/$process/io" 2>/dev/null || echo 0)))
    done
    echo "replays WAL$segment, $((bytes / 1000000)) MB read and written"
}

# await_replay POSTMASTER COMMAND: returns 0 once the command succeeds, and 1 if PostgreSQL ends first.
# Ends the program after PATIENCE seconds without progress.
await_replay() {
    activity='' active=$(date +%s) looked=$(date +%s)
    until "$2"; do
        [ "$1" != 0 ] && kill -0 "$1" 2>/dev/null || return 1
        sleep 0.2
        now=$(date +%s)
        [ "$now" -ge $((looked + 10)) ] || continue
        looked=$now before=$activity activity=$(replay_activity "$1")
        [ "$activity" = "$before" ] || { active=$now && echo "progress: $activity"; }
        [ "$now" -lt $((active + PATIENCE)) ] || fail "PostgreSQL has made no progress for $PATIENCE s: $activity"
    done
}

# require_replayed SEGMENT: ends the program unless replay has reached this segment before the promotion.
# PostgreSQL takes a missing or damaged record for the end of the archive.
require_replayed() {
    history=$(find "$FOLDER/pg_wal" -maxdepth 1 -name '*.history' | sort | tail -n 1)
    end=$(awk -F '\t' 'NF { position = $2 } END { print position }' "$history")
    wanted=$((0x$(echo "$1" | cut -c 9-16) << 8 | 0x$(echo "$1" | cut -c 17-24)))
    [ $((0x${end%/*} << 8 | 0x${end#*/} >> 24)) -ge $wanted ] || fail "replay has ended at $end, but the archive goes on to segment $1"
}
