"""What other code may import of this component."""

from colonnade.components.base import UNDRAIN
from colonnade.components.base.leases import drain_script, drained_by_operator, leased_drain_script, undrain_script

__all__ = ["UNDRAIN", "drain_script", "drained_by_operator", "leased_drain_script", "undrain_script"]
