#!/bin/sh
# Prints how full FOLDERS are for each program of ACCOUNT, and the age and size of each file of the namespace JOURNAL.
for folder in $FOLDERS; do
    paths="$paths %p/root$folder"
done
find /proc -maxdepth 1 -user "$ACCOUNT" -printf "$paths" 2>/dev/null | xargs -r stat -f -c '%T %a %b %S %n' 2>/dev/null
find /var/log/journal/*."$JOURNAL" -type f -printf 'journal %T@ %k\n' 2>/dev/null
date +'now %s'
