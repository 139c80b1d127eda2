#!/bin/sh
# Bit 25 of the capabilities; a container that has it would set the clock of the computer that it runs on.
! systemd-detect-virt --quiet --container &&
    [ $((0x$(sed -n 's/^CapEff:\s*//p' /proc/self/status) >> 25 & 1)) = 1 ] ||
    { echo 'its clock is that of the computer it runs on'; false; }
