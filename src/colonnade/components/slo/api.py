"""What other code may import of this component."""

from colonnade.components.slo.capacity import CAPACITY, CAPACITY_HELP, LOADED_UNTIL
from colonnade.components.slo.options import SloOptions, allowed_share

__all__ = ["CAPACITY", "CAPACITY_HELP", "LOADED_UNTIL", "SloOptions", "allowed_share"]
