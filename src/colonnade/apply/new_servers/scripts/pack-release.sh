#!/bin/sh
# Prints PARTS of RELEASE in FOLDER as an archive. A release is a folder of links to layers: both travel.
cd "$FOLDER" || exit
# Without quotes: a part may be a pattern.
for part in $PARTS release.env release.json migrated irreversible variables; do
    part=releases/$RELEASE/$part
    [ ! -e $part ] || echo $part
    [ ! -L $part ] || readlink $part | sed 's,^../../,,'
done | tar -I 'gzip -1' -cf - -T -
