"""What other code may import of this component."""

from colonnade.components.statements.questions import (
    CONNECTIONS,
    LOCK_WAITS,
    QUERIES,
    activity_command,
    queries_command,
)

__all__ = ["CONNECTIONS", "LOCK_WAITS", "QUERIES", "activity_command", "queries_command"]
