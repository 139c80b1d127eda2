"""How the endpoints tell PgBouncer that the replicas in rotation have changed."""

RECONNECT_SOCKET = "/run/colonnade-reconnect.sock"
"""Each connection to it makes PgBouncer replace its connections to replicas. Nothing is read from it."""
ENDPOINTS_USER = "colonnade-endpoints"
