#!/bin/sh
# Starts the timer UNIT, which runs the commands in UNDRAIN after LEASE seconds. A boot runs all files in FOLDER.
mkdir -p "$FOLDER" && printf '{ %s\n} && rm -f %s\n' "$UNDRAIN" "$FOLDER/$UNIT" >"$FOLDER/$UNIT"
# Before the drain: after a power cut, an empty file would keep the server drained for good.
sync "$FOLDER/$UNIT" "$FOLDER"
systemd-run --quiet --collect --unit="$UNIT" --on-active="${LEASE}s" --timer-property=AccuracySec=1s \
    /bin/sh "$FOLDER/$UNIT"
