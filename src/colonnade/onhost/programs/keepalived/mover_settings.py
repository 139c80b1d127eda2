"""What `mover` and the two programs `claim` have in common: their settings, and the words that `claim` prints."""

from __future__ import annotations

from typing import TypedDict

HERE, MOVING = "here", "moving"
ONLY_READ, READABLE = "--only-read", "readable"
"""The option with which `claim` moves nothing, and what it then prints."""


class Neighbour(TypedDict):
    address: str
    public: str


class Settings(TypedDict):
    provider: str
    api: str
    metadata: str
    listen: str
    has_public: bool
    port: int
    addresses: dict[str, list[Neighbour]]
    """By virtual address, the load balancers that would rather hold it than this load balancer."""
