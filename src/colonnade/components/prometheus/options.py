"""`[monitor]`: The settings of the monitors, such as how long metrics are kept."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.sizes import SIZE, whole

DiskSpace = Annotated[str, Field(pattern=SIZE), whole("M", spellings={"M": "MB", "G": "GB", "T": "TB"})]


class PrometheusOptions(Table):
    keep: str = Field(
        default="15d",
        pattern=r"^[1-9]\d{0,3}[dwy]$",
        description="The time for which metrics are kept, in days (`15d`), weeks (`8w`) or years (`1y`).",
    )
    runbooks: str = Field(
        default="docs/runbooks",
        pattern=r"^[^\s\"]+[^/\s\"]$",
        examples=["https://wiki.example.com/runbooks"],
        description="The URL of your copy of `docs/runbooks`, to which alerts link. Without a URL, each alert "
        "contains the steps of its runbook.",
    )
    disk: DiskSpace = Field(
        default="2G",
        validate_default=True,
        description="The most disk space for metrics. At the limit, the oldest metrics are deleted.",
    )
