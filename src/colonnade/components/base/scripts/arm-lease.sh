#!/bin/sh
# Starts the timer UNIT, which runs the commands in UNDRAIN after LEASE seconds. A boot runs all files in FOLDER, without
# an argument. With AT_BOOT=renew that starts the timer again.
timer="systemd-run --quiet --collect --unit=$UNIT --on-active=${LEASE}s --timer-property=AccuracySec=1s"
timer="$timer /bin/sh $FOLDER/$UNIT ended"
mkdir -p "$FOLDER" && {
    [ "$AT_BOOT" != renew ] || echo "[ \$# = 1 ] || exec $timer"
    printf '{ %s\n} && rm -f %s\n' "$UNDRAIN" "$FOLDER/$UNIT"
} >"$FOLDER/$UNIT"
# Before the drain: after a power cut, an empty file would keep the server drained for good.
sync "$FOLDER/$UNIT" "$FOLDER"
$timer
