"""What other code may import of this component."""

from colonnade.components.valkey import WITHOUT_MAJORITY
from colonnade.components.valkey.instance import DATA, keeps_writes
from colonnade.components.valkey.memory import memory, shares
from colonnade.components.valkey.options import CacheSize, Policy, ValkeyOptions
from colonnade.components.valkey.users import HEALTH, METRICS, purpose
from colonnade.onhost.lib.valkey import ASK

__all__ = [
    "ASK",
    "DATA",
    "HEALTH",
    "METRICS",
    "WITHOUT_MAJORITY",
    "CacheSize",
    "Policy",
    "ValkeyOptions",
    "keeps_writes",
    "memory",
    "purpose",
    "shares",
]
