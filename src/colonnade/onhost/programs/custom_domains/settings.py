"""The settings of `serve-domains`. The operator imports them without the daemon's libraries."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypedDict

from colonnade.onhost.programs.public_certificates.settings import AccountSettings


class ListingApp(TypedDict):
    page: str
    host: str
    nginx_host: str


class Settings(AccountSettings):
    apps: dict[str, ListingApp]
    site_names: Sequence[str]
    site_addresses: Sequence[str]
    internal: str
    web_servers: Sequence[tuple[str, int]]
    balancers: Sequence[str]
    address: str
    port: int
    bundle: str
    site_ca: str
    haproxy: str
    configuration: str
    crt_list: str
    routes: str
    states: str
    status: str
    metrics: str
    metric_prefix: str
