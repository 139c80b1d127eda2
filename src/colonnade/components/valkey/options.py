"""`[cache]`: The settings for the caches (Valkey) of all apps."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.sizes import respelled

MEMORY = r"^[1-9]\d*([KMG]|kb|mb|gb)$"
MEMORY_OR_ZERO = r"^\d+([KMG]|kb|mb|gb)$"
FOR_VALKEY = respelled(K="kb", M="mb", G="gb")
CacheSize = Annotated[str, Field(pattern=MEMORY), FOR_VALKEY]
Policy = Literal["noeviction", "allkeys-lru", "allkeys-lfu", "volatile-lru", "volatile-lfu", "volatile-ttl"]


class ValkeyOptions(Table):
    max_memory: Annotated[str, Field(pattern=MEMORY_OR_ZERO), FOR_VALKEY] | None = Field(
        None,
        examples=["512M"],
        description="The memory that the caches of all apps have together. The default is a quarter of the server's "
        "memory.",
    )
    policy: Policy = Field(
        "noeviction",
        description="The rule by which Valkey drops keys when a cache is full. `noeviction` drops none, and refuses "
        "writes. The `volatile` rules drop only keys that expire, which include sessions and locks.",
    )
