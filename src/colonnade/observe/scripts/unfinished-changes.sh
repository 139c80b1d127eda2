#!/bin/sh
# Prints `APP KIND VALUE` for each mark that a change has left in the folders of APPS. See onhost/steps/unfinished.py.
cd "$APPS" 2>/dev/null || exit 0
for app in *; do
    [ -d "$app" ] || continue
    [ ! -e "$LOCK.$app" ] || flock -n -s "$LOCK.$app" true || echo "$app attended"
    [ ! -e "$app/deploy.json" ] || printf '%s intent %s\n' "$app" "$(cat "$app/deploy.json")"
    grep -s '"result": "live"' "$app/history.jsonl" | sed -n "\$s/^/$app live /p"
    for mark in "$app"/unfinished-*; do
        [ ! -e "$mark" ] || echo "$app change ${mark#*/unfinished-}"
    done
done
