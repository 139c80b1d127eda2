"""`[base]`: The settings that every server gets."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.option_values import shaped
from colonnade.model.sizes import SIZE, whole

# Options of chrony may follow the name.
TimeServer = Annotated[str, shaped(r" *[\w.:%-]+( [\w .-]*)?", "a host name or an address", "ntp.example.com")]


class BaseOptions(Table):
    ntp: tuple[TimeServer, ...] = Field(
        (), description="The time servers. Without the key, the servers use Debian's pool."
    )
    journal: Annotated[str, Field(pattern=SIZE), whole("K", or_zero=True)] = Field(
        "512M",
        description="The most disk space for a server's journal. The journal of each app may take as much again.",
    )
    security_updates: bool = Field(
        True, description="Whether the servers install Debian's security updates at night, one server after another."
    )
