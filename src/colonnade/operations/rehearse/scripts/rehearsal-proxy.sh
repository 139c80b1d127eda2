#!/bin/sh
# Makes a network namespace in which the app's database URL leads to the copy at COPY, and nothing else can be reached
# but the Valkey at CACHE_PORT, unless that is 0.
# Without COPY it only removes all that.
set -eu
systemctl stop "$UNIT" 2>/dev/null || true
ip netns delete "$UNIT" 2>/dev/null || true
rm -f "/run/$UNIT.cfg"
[ -n "$COPY" ] || exit 0
ip netns add "$UNIT"
ip -n "$UNIT" link set lo up
cat >"/run/$UNIT.cfg" <<END
global
    user $ACCOUNT
    lua-load $LOGIN
listen copy
    bind 127.0.0.1:$PORT namespace $UNIT
    maxconn 100
    timeout connect 10s
    timeout client 2d
    timeout server 2d
    tcp-request inspect-delay 55s
    tcp-request content lua.login
    tcp-request content reject unless { var(txn.login) -m found }
    server copy $COPY ssl alpn postgresql verify required ca-file $CA verifyhost $NAME crt $CERTIFICATE
END
[ "$CACHE_PORT" = 0 ] || cat >>"/run/$UNIT.cfg" <<END
listen cache
    bind 127.0.0.1:$CACHE_PORT namespace $UNIT
    maxconn 100
    timeout connect 10s
    timeout client 2d
    timeout server 2d
    server cache 127.0.0.1:$CACHE_PORT
END
systemd-run --quiet --collect --unit="$UNIT" -p Type=notify -p RuntimeMaxSec=2d haproxy -Ws -f "/run/$UNIT.cfg"
