#!/bin/sh
# Runs SeaweedFS on the files of the current folder. Needs a network namespace and a mount namespace of its own.
set -eu
program=$1 address=$2
ip link set lo up
chown -R 65534:65534 .
# SeaweedFS has sockets with fixed names in /tmp, which two labs would share.
mount --no-canonicalize --bind . /tmp
cd /tmp
# Each bucket takes seven volumes at once, and the default allows eight in all.
exec setpriv --reuid=65534 --regid=65534 --clear-groups --inh-caps=+net_bind_service --ambient-caps=+net_bind_service \
    env -i "$program" server -dir=/tmp/data -ip=127.0.0.1 -master.peers=none -master.telemetry=false \
    -master.volumeSizeLimitMB=1024 -volume.max=1000 -volume.minFreeSpace=100MiB \
    -s3 -s3.ip.bind="$address" -s3.port=443 -s3.port.iceberg=0 -s3.iam=false -s3.localSocket=/tmp/s3.sock \
    -s3.config=/tmp/identities.json -s3.cert.file=/tmp/storage.pem -s3.key.file=/tmp/storage.key
