"""What other code may import of this component."""

from colonnade.components.base import SSHD, UNDRAIN, journal_bytes
from colonnade.components.base.diagnostics import UNTIL_REBOOT
from colonnade.components.base.leases import (
    drain_script,
    drained_by_operator,
    hold_script,
    leased_drain_script,
    step_definition,
    undrain_script,
)
from colonnade.components.base.operators import KEY_FILES

__all__ = [
    "KEY_FILES",
    "SSHD",
    "UNDRAIN",
    "UNTIL_REBOOT",
    "drain_script",
    "drained_by_operator",
    "hold_script",
    "journal_bytes",
    "leased_drain_script",
    "step_definition",
    "undrain_script",
]
