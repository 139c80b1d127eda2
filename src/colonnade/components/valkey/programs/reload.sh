#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# reload APP: applies changed passwords, certificates and limits to the app's running Valkey. No connection ends.
set -u
here=${0%/*}
settings=$(sed '/^#/d' "$here/apps/$1/live.conf" | tr '\n' ' ')
# In one transaction: the users' file takes CONFIG GET from the app as the settings bring a password. See guard-password.
answer=$(printf 'MULTI\nACL LOAD\nCONFIG SET %s\nEXEC\n' "$settings" | "$here/ask" "$1" 2>&1)
[ "$(echo "$answer" | grep -c '^OK$')" = 3 ] && exit 0
echo "$answer" >&2
# Its passwords differ from these files. systemd restarts it within a tenth of a second, and then it reads them all.
systemctl kill --kill-whom=main "valkey-server@$1.service"
