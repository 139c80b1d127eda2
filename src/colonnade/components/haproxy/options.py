"""`[balance]`: how the load balancers spread requests, and what they refuse."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.networks import Network

Algorithm = Literal["roundrobin", "leastconn", "random", "source", "uri", "first"]


class HaproxyOptions(Table):
    algorithm: Algorithm = Field("roundrobin", description="how the load balancers choose a web server")
    sticky: bool = Field(False, description="keep a client on one web server, by a cookie")
    rate: int = Field(1000, ge=0, description="requests from one address in 10 s before it gets 429; 0: no limit")
    connections: int = Field(
        1000, ge=0, description="open connections from one address before it gets 429; 0: no limit"
    )
    trusted: tuple[Network, ...] = Field((), description="networks of clients that the limits do not count")
    front: tuple[Network, ...] = Field(
        (), description="networks of a load balancer or CDN in front, which alone may open ports 80 and 443"
    )
    client: str | None = Field(
        None,
        pattern=r"^[A-Za-z][A-Za-z0-9-]*$",
        examples=["proxy"],
        description="how `front` names the client: `proxy` (the PROXY protocol), or a header like `X-Forwarded-For`",
    )
