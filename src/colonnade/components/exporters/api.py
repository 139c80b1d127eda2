"""What other code may import of this component."""

from colonnade.components.exporters.patched import MARK_PATCHED

__all__ = ["MARK_PATCHED"]
