#!/bin/sh
# Links each of WORKERS that has no link in LINKS to the release of CURRENT, in the generation that serves.
release=$(readlink "$CURRENT") || exit 0
[ -e "$LINKS/1b" ] && [ ! -e "$LINKS/1b.$RETIRED" ] && generation=b || generation=
mkdir -p "$LINKS" || exit
for worker in $WORKERS; do
    [ -e "$LINKS/$worker$generation" ] || ln -sfn "../$release" "$LINKS/$worker$generation" || exit 1
done
