"""What code outside the components may import of this one."""

from colonnade.components.base import UNDRAIN

__all__ = ["UNDRAIN"]
