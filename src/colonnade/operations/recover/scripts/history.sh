#!/bin/sh
# Prints the history file NAME, which the script FETCH gets from the archive. Prints nothing if the archive lacks it.
file=$(mktemp)
trap 'rm -f "$file"' EXIT
sh -c "$FETCH" fetch "$NAME" "$file"
case $? in 0) cat "$file" ;; 1) ;; *) exit 1 ;; esac
