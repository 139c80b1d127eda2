"""Where the local proxy has its files and sockets."""

from __future__ import annotations

NAME = "colonnade-endpoints.service"
ROOT = "/etc/colonnade/endpoints"
CONFIG = f"{ROOT}/haproxy.cfg"
SOCKET = "/run/colonnade-endpoints/admin.sock"
CANCEL_SOCKETS = "/run/colonnade-endpoints/cancel-"
POSITION_SOCKETS = "/run/colonnade-endpoints/wal-"
PATRONI_SOCKET = "/run/colonnade-endpoints/patroni"
STEER_SOCKET = "/run/colonnade-steer.sock"
CA = "/etc/colonnade/tls/endpoints/ca.crt"
