"""`[endpoints]`: the local proxy, through which apps reach the database and the cache."""

from __future__ import annotations

from pydantic import Field

from colonnade.components.shared.spec_table import Table


class LocalProxyOptions(Table):
    replica_lag: str = Field("1MB", pattern=r"^\d+(kB|MB|GB)$", description="a replica further behind serves no reads")
