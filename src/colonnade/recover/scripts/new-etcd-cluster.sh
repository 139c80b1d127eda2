#!/bin/sh
# Starts etcd as a new cluster of one MEMBER, with its data.
set -e
folder=/run/systemd/system/etcd.service.d
# For one start: with these settings each later one would remove all other members again.
trap 'rm -f $folder/90-recover.conf; systemctl daemon-reload' EXIT
trap '' HUP PIPE
systemctl stop etcd
mkdir -p $folder
cat >$folder/90-recover.conf <<END
[Service]
ExecStartPre=
ExecStartPost=
Environment=ETCD_FORCE_NEW_CLUSTER=true ETCD_INITIAL_CLUSTER=$MEMBER
END
systemctl daemon-reload
timeout 120 systemctl start etcd || { journalctl -u etcd -o cat -n 10 --no-pager; exit 1; }
