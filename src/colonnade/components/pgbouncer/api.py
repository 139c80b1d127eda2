"""What other code may import: the socket through which the local proxy makes PgBouncer reconnect, and both accounts."""

from colonnade.onhost.programs.pgbouncer import end_revoked

PGBOUNCER_USER = end_revoked.ADMINISTRATOR
RECONNECT_SOCKET = "/run/colonnade-reconnect.sock"
"""Takes one line, `replicas` or `all`: the pools whose connections PgBouncer replaces."""
RECONNECT = f"echo all | socat -t 10 - UNIX-CONNECT:{RECONNECT_SOCKET} || true"
"""Shell. A PgBouncer that does not run has no connections to replace."""
ENDPOINTS_USER = "colonnade-endpoints"
