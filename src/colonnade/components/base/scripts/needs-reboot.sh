#!/bin/sh
# Debian's packages name themselves in the first file. /vmlinuz is the newest kernel that is installed. A container has
# no modules of the kernel that runs, which is its host's.
if [ -e /run/reboot-required ]; then sort -u /run/reboot-required.pkgs 2>/dev/null || echo an update; fi
if [ -L /vmlinuz ] && [ -d "/lib/modules/$(uname -r)" ]; then
    readlink /vmlinuz | sed 's,.*/,,' | grep -vxF "vmlinuz-$(uname -r)" || true
fi
