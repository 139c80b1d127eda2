#!/bin/sh
# managed by colonnade: change colonnade.toml and apply, not this file
# login APP: sshd runs it for a deploy key, in place of whatever the client has asked for.
if [ "${SSH_ORIGINAL_COMMAND-}" != colonnade-deploy ]; then
    echo "this key can only deploy and roll back $1: use colonnade deploy or colonnade rollback" >&2
    exit 1
fi
exec sudo -n "${0%/*}/serve" "$1"
