"""What other code may import of this component."""

from colonnade.components.etcd import DATA, ENVIRONMENT, JOIN, PEER_PORT, client_url, peer_url
from colonnade.components.etcd.hashes import ASK, Comparison, compare_hashes, hashes_command
from colonnade.components.etcd.probes import HEALTH_URL

__all__ = [
    "ASK",
    "DATA",
    "ENVIRONMENT",
    "HEALTH_URL",
    "JOIN",
    "PEER_PORT",
    "Comparison",
    "client_url",
    "compare_hashes",
    "hashes_command",
    "peer_url",
]
