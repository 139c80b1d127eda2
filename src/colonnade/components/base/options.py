"""`[base]`: what every server gets."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.option_values import shaped

# Options of chrony may follow the name.
TimeServer = Annotated[str, shaped(r" *[\w.:%-]+( [\w .-]*)?", "a host name or an address", "ntp.example.com")]


class BaseOptions(Table):
    ntp: tuple[TimeServer, ...] = Field((), description="time servers; Debian's pool when empty")
    journal: str = Field(
        "512M", pattern=r"^\d+[KMGT]$", description="maximum disk space for the journal, and for each app's own"
    )
    security_updates: bool = Field(True, description="install Debian's security updates at night, in turns")
