"""Where HAProxy on a load balancer shows its own state, for keepalived."""

# Loopback only: whether this HAProxy itself is healthy.
ALIVE_PORT = 8405
# 1 while it has ended. Its systemd unit writes the file.
ENDED = "/run/colonnade-haproxy-ended"
