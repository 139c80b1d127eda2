"""What other code may import of this component."""

from colonnade.components.keepalived import drains as address_drains
from colonnade.components.keepalived.haproxy_watch import LOST as UNFIT
from colonnade.components.keepalived.moved_connections import MARK, MovedConnections, moved_connections
from colonnade.components.keepalived.mover import SERVICE as MOVER
from colonnade.components.keepalived.mover import is_moved_by_provider
from colonnade.components.keepalived.options import MoverOptions

__all__ = [
    "MARK",
    "MOVER",
    "UNFIT",
    "MovedConnections",
    "MoverOptions",
    "address_drains",
    "is_moved_by_provider",
    "moved_connections",
]
