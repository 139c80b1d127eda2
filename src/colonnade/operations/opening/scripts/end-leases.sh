#!/bin/sh
# Ends each lease whose path begins with LEASES, as its timer would.
for lease in "$LEASES"*; do
    [ ! -e "$lease" ] || /bin/sh "$lease" >&2
done
