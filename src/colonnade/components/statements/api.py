"""What other code may import of this component."""

from colonnade.components.statements import SAVED_STATEMENTS, STATEMENTS

__all__ = ["SAVED_STATEMENTS", "STATEMENTS"]
