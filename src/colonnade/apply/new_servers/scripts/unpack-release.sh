#!/bin/sh
# Takes such an archive of RELEASE into FOLDER. The commands in RESTRICT set its permissions before it is in place.
set -e
cd "$FOLDER"
umask 022
mkdir -p layers "releases/$RELEASE"
umask 077
rm -rf .arriving
mkdir -p .arriving/layers
tar -xpzf - -C .arriving
cd .arriving
eval "$RESTRICT"
cd ..
sync --file-system .
for layer in .arriving/layers/*; do
    [ ! -e "$layer" ] || [ -d "layers/${layer##*/}" ] || mv "$layer" "layers/${layer##*/}"
done
mv -f ".arriving/releases/$RELEASE"/* "releases/$RELEASE"
rm -rf .arriving
