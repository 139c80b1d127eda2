"""`[endpoints]`: The settings of the local proxy, through which apps reach the database and the cache."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.sizes import SIZE, whole

Lag = Annotated[str, Field(pattern=SIZE), whole("K", or_zero=True, spellings={"K": "kB", "M": "MB", "G": "GB"})]


class LocalProxyOptions(Table):
    replica_lag: Lag = Field(
        "1M",
        validate_default=True,
        description="The amount of WAL by which a replica may be behind the primary. A replica that is further behind "
        "gets no reads.",
    )
