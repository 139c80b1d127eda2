"""`[cache]`: the caches of all apps."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from colonnade.components.shared.spec_table import Table

MEMORY = r"^[1-9]\d*(kb|mb|gb)$"
MEMORY_OR_ZERO = r"^\d+(kb|mb|gb)$"
Policy = Literal["noeviction", "allkeys-lru", "allkeys-lfu", "volatile-lru", "volatile-lfu", "volatile-ttl"]


class ValkeyOptions(Table):
    max_memory: str | None = Field(
        None,
        pattern=MEMORY_OR_ZERO,
        examples=["512mb"],
        description="what all apps have together; a quarter of the server when not set",
    )
    policy: Policy = Field(
        "volatile-lru",
        description="what is dropped when memory is full; volatile: only what has an expiry, as sessions do",
    )
