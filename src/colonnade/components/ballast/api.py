"""What other code may import of this component."""

from colonnade.components.ballast import PROGRAM

__all__ = ["PROGRAM"]
