#!/bin/sh
# Starts the timer UNIT, which runs the commands in UNDRAIN after LEASE seconds. A boot runs all files in FOLDER.
mkdir -p "$FOLDER" && printf '{ %s\n} && rm -f %s\n' "$UNDRAIN" "$FOLDER/$UNIT" >"$FOLDER/$UNIT"
systemd-run --quiet --collect --unit="$UNIT" --on-active="${LEASE}s" --timer-property=AccuracySec=1s \
    /bin/sh "$FOLDER/$UNIT"
