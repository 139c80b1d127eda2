"""What other code may import of this component."""

from colonnade.components.base import UNDRAIN

__all__ = ["UNDRAIN"]
