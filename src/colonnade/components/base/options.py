"""`[base]`: what every server gets."""

from __future__ import annotations

from pydantic import Field

from colonnade.components.shared.spec_table import Table


class BaseOptions(Table):
    ntp: tuple[str, ...] = Field((), description="time servers; Debian's pool when empty")
    journal: str = Field("512M", pattern=r"^\d+[KMGT]$", description="maximum disk space for the journal")
    security_updates: bool = Field(True, description="install Debian's security updates at night, in turns")
