"""An app's database and cache in a spec."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.components.valkey.api import MEMORY, Policy
from colonnade.spec.tables.values import EVENTS, EXTENSION, LOCALE


class CacheTable(Table):
    """Where the app's Valkey differs from `[cache]`."""

    max_memory: str | None = Field(
        default=None, pattern=MEMORY, examples=["256mb"], description="an equal share of the site's when not set"
    )
    policy: Policy | None = Field(
        default=None, description="what is dropped when memory is full; as in [cache] when not set"
    )
    queue: bool = Field(
        default=False, description="it keeps tasks there: no key is ever dropped, and writes fail when memory is full"
    )
    notifications: str | None = Field(
        default=None,
        pattern=EVENTS,
        examples=["Ex"],
        description="keyspace notifications, as Valkey's notify-keyspace-events",
    )


class DatabaseTable(Table):
    """The app's database in PostgreSQL."""

    pool: Literal["session", "transaction"] = Field(
        default="transaction",
        description="DATABASE_URL of workers and processes: a connection of their own, or one for each transaction",
    )
    connections: int | None = Field(
        default=None,
        ge=10,
        le=5000,
        examples=[120],
        description="most connections to PostgreSQL, pooled ones included; a share of max_connections when not set",
    )
    extensions: tuple[Annotated[str, Field(pattern=EXTENSION)], ...] = Field(
        default=(), examples=[["vector", "postgis"]], description="extensions that the site installs and creates"
    )
    locale: str | None = Field(
        default=None,
        pattern=LOCALE,
        examples=["en-US"],
        description="ICU locale by which a new database sorts text; by code point when not set",
    )
