#!/bin/sh
# Fails, and says why, where /var/lib is on the disk of the lab's computer.
[ "$(findmnt -n -o FSTYPE -T /var/lib)" != overlay ] ||
    findmnt -n -o OPTIONS -T /var/lib | grep -q 'upperdir=[^,]*/disk/upper' ||
    { echo 'its disk is that of the computer it runs on'; false; }
