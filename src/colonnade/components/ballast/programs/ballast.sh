#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# ballast create: allocates those of FILES that are missing, as long as a tenth of the disk stays free.
# ballast delete: deletes one of them. Prints the bytes that this has freed, and how many files are left.
set -eu
. "${0%/*}/settings"
disk() { df --output="$1" -B1 "$DISK" | tail -n 1; }

case ${1-} in
create)
    # Each has 1 % of the disk. Crash recovery and a commit need some WAL segments of 16 MB, whatever the disk's size.
    size=$(($(disk size) / 100)) least=$((128 << 20)) most=$((1024 << 20))
    [ $size -ge $least ] || size=$least
    [ $size -le $most ] || size=$most
    for file in $FILES; do
        [ ! -e "$file" ] || continue
        [ $(($(disk avail) - size)) -ge $(($(disk size) / 10)) ] || exit 0
        fallocate -l $size "$file.part" || { rm -f "$file.part"; exit 1; }
        mv "$file.part" "$file"
    done
    ;;
delete)
    freed=0 left=0
    for file in $FILES; do
        [ -e "$file" ] || continue
        if [ "$freed" = 0 ]; then
            freed=$(du -B1 "$file" | cut -f 1)
            rm "$file"
        else
            left=$((left + 1))
        fi
    done
    echo "$freed $left"
    ;;
*) echo "usage: ballast create|delete" >&2; exit 2 ;;
esac
