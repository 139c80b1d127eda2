#!/bin/sh
# Removes the releases of the app in FOLDER, with their history. The partner's deploys and migrations are not in it.
# The layers stay, so that a takeover sends only what has changed.
set -eu
rm -f $METRICS
[ -d "$FOLDER" ] || exit 0
cd "$FOLDER"
rm -rf current next last kept-* history.jsonl deploy.json paused releases/* workers/*
