"""What other code may import of this component."""

from colonnade.components.etcd import DATA, JOIN, PEER_PORT, peer_url
from colonnade.components.etcd.probes import HEALTH_URL

__all__ = ["DATA", "HEALTH_URL", "JOIN", "PEER_PORT", "peer_url"]
