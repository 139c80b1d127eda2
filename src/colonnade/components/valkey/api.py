"""What other code may import of this component."""

from colonnade.components.valkey import WITHOUT_MAJORITY
from colonnade.components.valkey.instance import ASK, DATA
from colonnade.components.valkey.memory import memory, shares, size
from colonnade.components.valkey.options import MEMORY, Policy, ValkeyOptions
from colonnade.components.valkey.users import HEALTH, METRICS, purpose

__all__ = [
    "ASK",
    "DATA",
    "HEALTH",
    "MEMORY",
    "METRICS",
    "WITHOUT_MAJORITY",
    "Policy",
    "ValkeyOptions",
    "memory",
    "purpose",
    "shares",
    "size",
]
