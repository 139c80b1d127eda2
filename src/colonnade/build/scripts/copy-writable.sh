#!/bin/sh
# Gives a program a fresh copy of what it may change.
if [ -d "$INITIAL" ]; then
    $BUSYBOX rm -rf "$WRITABLE" && $BUSYBOX cp -RP "$INITIAL" "$WRITABLE" || exit 1
fi
