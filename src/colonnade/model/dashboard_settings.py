"""The settings that the design writes for the dashboard on a monitor."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, TypedDict


class Tls(TypedDict):
    certificate: str
    key: str
    ca: str


class Monitor(TypedDict):
    name: str
    address: str
    port: int


class SiteSettings(TypedDict):
    host: str
    command_options: dict[str, str]
    """For the commands that the page suggests."""
    outline: dict[str, Any]
    units: Mapping[str, Mapping[str, str]]
    users: dict[str, list[str]]
    """The salt and the hash of each user's password."""
    key: str


class DashboardSettings(SiteSettings):
    address: str
    port: int
    tls: Tls
    client: Tls
    monitors: list[Monitor]
