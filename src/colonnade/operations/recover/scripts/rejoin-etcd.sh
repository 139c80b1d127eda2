#!/bin/sh
# Puts the DATA of this member aside. At its start the member then joins anew, and gets the data of the others.
set -eu
systemctl stop etcd
rm -rf "$DATA.removed"
mv "$DATA" "$DATA.removed"
# The unit has started when the member votes.
timeout 180 systemctl start etcd
