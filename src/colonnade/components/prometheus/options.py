"""`[monitor]`: how much the monitors keep."""

from __future__ import annotations

from pydantic import Field

from colonnade.components.shared.spec_table import Table


class PrometheusOptions(Table):
    keep: str = Field(
        default="15d", pattern=r"^[1-9]\d{0,3}[dwy]$", description="how long metrics are kept, as 15d, 8w or 1y"
    )
    runbooks: str = Field(
        default="docs/runbooks",
        pattern=r"^[^\s\"]+[^/\s\"]$",
        examples=["https://wiki.example.com/runbooks"],
        description="URL of your copy of docs/runbooks; without a URL, each alert carries its runbook's steps",
    )
    disk: str = Field(
        default="2GB",
        pattern=r"^[1-9]\d{0,4}[MGT]B$",
        description="maximum disk space for metrics; the oldest are deleted first",
    )
