"""What other code may import: the socket through which the endpoints make PgBouncer replace its server connections."""

RECONNECT_SOCKET = "/run/colonnade-reconnect.sock"
"""Takes one line, `replicas` or `all`: the pools whose connections PgBouncer replaces."""
ENDPOINTS_USER = "colonnade-endpoints"
