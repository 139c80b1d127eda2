"""`[firewall]`: what servers and apps may reach outside the site."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.networks import Network
from colonnade.model.option_values import PORT, shaped

PortRule = Annotated[
    str, Field(pattern=r"^\d{1,5}/(tcp|udp)$"), shaped(rf"{PORT}/\w+", "a port up to 65535", "587/tcp")
]


class NftablesOptions(Table):
    egress: tuple[PortRule, ...] = Field(
        default=(),
        description='ports outside the site that servers may open besides DNS, NTP and HTTP(S), as "587/tcp"',
    )
    nat: bool = Field(
        default=False,
        description="servers without a public address reach the internet through a load balancer, at the ports above",
    )
    routed: bool = Field(
        default=False,
        description="a router connects the load balancers' public network with the web servers' private one",
    )
    hosts: tuple[Network, ...] | None = Field(
        default=None,
        examples=[["198.51.100.7", "203.0.113.0/24"]],
        description="addresses and networks outside the site that apps may reach, at the ports above; "
        "all but the cloud's metadata service when not set",
    )
