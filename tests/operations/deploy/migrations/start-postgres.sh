#!/bin/sh
# Runs in a container of the lab's image: a PostgreSQL that takes the guard's certificate, until standard input ends.
set -eu
ip link set lo up
cd /shared
for name in localhost migrations@a; do
    openssl req -x509 -newkey ed25519 -noenc -subj "/CN=$name" -keyout "$name.key" -out "$name.crt" 2>/dev/null
done
chown postgres . localhost.key
postgres() { runuser -u postgres -- env PATH=/usr/lib/postgresql/17/bin "$@" >&2; }
postgres initdb --no-sync -A trust -D /tmp/data
cat >>/tmp/data/postgresql.conf <<END
ssl = on
ssl_cert_file = '/shared/localhost.crt'
ssl_key_file = '/shared/localhost.key'
ssl_ca_file = '/shared/migrations@a.crt'
unix_socket_directories = '/shared'
fsync = off
END
postgres pg_ctl -w -D /tmp/data -l /shared/log start
postgres psql -h /shared -v ON_ERROR_STOP=1 -f /shared/roles.sql
echo ready
cat
