"""`[firewall]`: The rules for what servers and apps may reach outside the site, and for a VPN."""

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
        default=("465/tcp", "587/tcp"),
        description="The ports outside the site to which servers may connect. The default is the ports for sending "
        "mail. DNS, NTP, HTTP and HTTPS are always allowed.",
    )
    vpn: tuple[PortRule, ...] = Field(
        default=(),
        examples=[["51820/udp"]],
        description="The ports of a VPN that runs on the servers, such as `51820/udp` for WireGuard. These ports are "
        "open from and to all addresses. Inside the tunnel, all other rules apply.",
    )
    nat: bool = Field(
        default=False,
        description="Whether servers without a public address reach the internet through a load balancer. The ports "
        "of `egress` apply.",
    )
    routed: bool = Field(
        default=False,
        description="Whether a router connects the public network of the load balancers with the private network of "
        "the web servers.",
    )
    hosts: tuple[Network, ...] | None = Field(
        default=None,
        examples=[["198.51.100.7", "203.0.113.0/24"]],
        description="The addresses and networks outside the site that apps may reach, at the ports of `egress`. "
        "Without the key, apps may reach all addresses except the cloud's metadata service.",
    )
