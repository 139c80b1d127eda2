"""The settings of the programs that order certificates. The operator imports them without those programs' libraries."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypedDict


class OrderSettings(TypedDict):
    directory: str | None
    """None where only the site's own CA signs."""
    ca: str | None
    email: str | None
    eab: str | None
    profile: str | None


class AccountSettings(OrderSettings):
    folder: str


class RenewSettings(AccountSettings):
    names: Sequence[str]
    placeholder: str
    neighbours: Sequence[str]
    rank: int
    haproxy: str


class DnsSettings(TypedDict):
    provider: str
    options: dict[str, str]
    secrets: dict[str, str]
    ttl: int
