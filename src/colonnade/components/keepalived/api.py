"""What other code may import of this component."""

from colonnade.components.keepalived.moved_connections import MARK, MovedConnections, moved_connections
from colonnade.components.keepalived.options import MoverOptions

__all__ = ["MARK", "MovedConnections", "MoverOptions", "moved_connections"]
