"""`[cache]`: The settings for the caches (Valkey) of all apps."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.sizes import SIZE, whole

CacheSize = Annotated[str, Field(pattern=SIZE), whole("K")]
Policy = Literal["noeviction", "allkeys-lru", "allkeys-lfu", "volatile-lru", "volatile-lfu", "volatile-ttl"]


class ValkeyOptions(Table):
    max_memory: Annotated[str, Field(pattern=SIZE), whole("K", or_zero=True)] | None = Field(
        None,
        examples=["512M"],
        description="The memory that the caches of all apps have together. The default is a quarter of the server's "
        "memory.",
    )
    policy: Policy = Field(
        "noeviction",
        description="The rule by which Valkey drops keys when a cache is full. `noeviction` drops none, and refuses "
        "writes. The `volatile` rules drop only keys that expire, which include sessions and locks. With any "
        "rule but `noeviction`, a failover can lose the last writes.",
    )
