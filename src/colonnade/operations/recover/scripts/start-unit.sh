#!/bin/sh
# Starts the Python program on standard input as the transient UNIT, in place of an earlier one. It runs as ACCOUNT.
set -eu
systemctl stop "$UNIT.*"
systemctl reset-failed "$UNIT.*"
cat >"/run/$UNIT.zip"
chmod 644 "/run/$UNIT.zip"
# As PostgreSQL and etcd do, it may use the blocks that ext4 reserves. A site of the first release lacks that group.
group=$(getent group colonnade-reserved | cut -d : -f 1)
systemd-run --quiet --unit="$UNIT" --remain-after-exit --service-type=exec --uid="$ACCOUNT" \
    --property=SupplementaryGroups="$group" /usr/bin/python3 -IS "/run/$UNIT.zip"
