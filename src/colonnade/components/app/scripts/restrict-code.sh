#!/bin/sh
# In an app's folder: only root and GROUP can read its code.
chmod -f 600 ./*.json* layers/*.json releases/*/release.* || :
for layer in releases/*/app releases/*/site; do
    [ ! -d "$layer" ] || { chgrp "$GROUP" "$layer/." && chmod 750 "$layer/."; } || exit 1
done
