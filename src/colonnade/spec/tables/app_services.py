"""An app's database and cache in a spec."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.components.valkey.api import CacheSize, Policy
from colonnade.model.option_values import shaped
from colonnade.spec.tables.values import EVENTS, EXTENSION, LOCALE, NAME, TABLE, PublicKey

SCHEMA = r"(?!pg_)[a-z][a-z0-9_]{0,62}"


class CacheTable(Table):
    """Where the app's Valkey differs from `[cache]`."""

    max_memory: CacheSize | None = Field(
        default=None,
        examples=["256M"],
        description="The memory of this app's cache. Apps without the key share the rest of `max_memory` in `[cache]` "
        "equally.",
    )
    policy: Policy | None = Field(
        default=None,
        description="The rule by which Valkey drops keys when the cache is full. Without the key, `policy` in "
        "`[cache]` applies.",
    )
    queue: bool = Field(
        default=False,
        description="Whether the app keeps tasks in the cache. Valkey then never drops a key of this app, whatever "
        "`policy` in `[cache]` says.",
    )
    notifications: str | None = Field(
        default=None,
        pattern=EVENTS,
        examples=["Ex"],
        description="The keyspace notifications that Valkey sends, written as for its `notify-keyspace-events`.",
    )


class ReaderTable(Table):
    """A person or a tool that reads the app's database through an SSH tunnel."""

    ssh_key: PublicKey = Field(description="The public SSH key of the reader. The key opens no shell.")
    tables: tuple[Annotated[str, Field(pattern=TABLE)], ...] | None = Field(
        default=None,
        examples=[["orders", "sales.regions"]],
        description="The tables and views that the reader may read. Without the key, all tables of the app.",
    )
    connections: int = Field(default=5, ge=1, le=50, description="The most connections to each database server.")
    limit: int = Field(default=900, ge=1, le=86400, description="The seconds that a query or a transaction may take.")


class DatabaseTable(Table):
    """The app's database in PostgreSQL."""

    pool: Literal["session", "transaction"] = Field(
        default="session",
        description="The kind of connection that workers and processes get. `session` is a plain connection to "
        "PostgreSQL. With `transaction`, PgBouncer lends a connection for each transaction.",
    )
    connections: int | None = Field(
        default=None,
        ge=10,
        le=5000,
        examples=[120],
        description="The most connections that the app may have to PostgreSQL, including pooled connections. Without "
        "the key, the app gets a share of `max_connections`.",
    )
    extensions: tuple[Annotated[str, Field(pattern=EXTENSION)], ...] = Field(
        default=(),
        examples=[["vector", "postgis"]],
        description="The PostgreSQL extensions that the site installs, and creates in the app's database.",
    )
    schemas: tuple[
        Annotated[str, shaped(SCHEMA, "a name in lower case that does not begin with pg_", "queue")], ...
    ] = Field(
        default=(),
        examples=[["cache", "queue", "cable"]],
        description="The schemas that the site creates in the app's database, for an app that expects several "
        "databases. A schema that you remove from the list keeps its data.",
    )
    locale: str | None = Field(
        default=None,
        pattern=LOCALE,
        examples=["en-US"],
        description="The ICU locale by which a new database sorts text. The default is `en-US`, and `C` sorts by code "
        "point. A database that exists keeps its order.",
    )
    readers: dict[Annotated[str, Field(pattern=NAME)], ReaderTable] = Field(
        default_factory=dict, description="The people and tools outside the site that may read the database, by name."
    )
