#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# mount FOLDER ACCOUNT: checks the file system in FOLDER/image, lets it fill that file, and mounts it for ACCOUNT.
set -eu
image=$1/image mount=$1/mount account=$2
if mountpoint -q "$mount"; then umount "$mount"; fi

# With one device for the file, e2fsck refuses while the file system is still mounted anywhere.
device=$(losetup --find --show --nooverlap "$image")
# A device that is mounted stays until it is unmounted.
trap 'losetup --detach "$device"' EXIT
losetup --set-capacity "$device"

# Status 1 says that e2fsck has repaired something, as after a power cut.
check() { e2fsck -p "$@" "$device" || [ $? = 1 ]; }
header() { dumpe2fs -h "$device" 2>/dev/null | sed -n "s/^$1: *//p"; }
check
if [ $(($(header 'Block count') * $(header 'Block size'))) -lt "$(stat -c %s "$image")" ]; then
    check -f
    resize2fs "$device"
fi

# To initialise the inode tables would punch holes into the file, and give up room that is reserved.
mount -o nosuid,nodev,noinit_itable "$device" "$mount"
[ -d "$mount/files" ] || mkdir -m 700 "$mount/files"
# On the server from which an image was copied, the account may have had another number.
[ "$(stat -c %U "$mount/files")" = "$account" ] || chown -R "$account:" "$mount/files"
