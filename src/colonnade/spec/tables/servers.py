"""Servers in a spec: by role, then by name, one table for each."""

from __future__ import annotations

from typing import Annotated

from pydantic import BeforeValidator, Discriminator, Field, Tag

from colonnade.components.shared.spec_table import Table
from colonnade.spec.tables.values import NAME, SIZE, Address, Addresses, Line, address_or_table, names_or_servers


class ServerTable(Table):
    """One server: its address in quotes, or a table."""

    address: Address | None = Field(default=None, description="IP address by which the other servers reach it")
    public: Addresses | None = Field(
        default=None, description="addresses by which clients and the operator reach it, where that is not `address`"
    )
    ssh: Line | None = Field(default=None, description="host name or alias for ssh; an address when not set")
    zone: Line | None = Field(
        default=None, description="rack, room or hypervisor, lost as one; the server by itself when not set"
    )
    weight: int = Field(
        default=100, ge=1, le=256, description="share of the requests, relative to the other servers' weights"
    )
    backup: bool = Field(default=False, description="serves only while no other server of its role does")
    dedicated: bool = Field(
        default=False, description="an app server that runs only what names it in `servers`, and no other workers"
    )
    memory: str | None = Field(
        default=None, pattern=SIZE, examples=["768M"], description="what the site may use of a shared server"
    )


Entry = Annotated[ServerTable, BeforeValidator(address_or_table, json_schema_input_type=str | ServerTable)]
Servers = Annotated[dict[Annotated[str, Field(pattern=NAME)], Entry], Field(min_length=1)]
Names = Annotated[tuple[str, ...], Field(min_length=1)]
RoleTable = Annotated[
    Annotated[Servers, Tag("<servers>")] | Annotated[Names, Tag("<names>")], Discriminator(names_or_servers)
]


class ServersTable(Table):
    """Servers by role, then by name. A role may also be a list of names defined under other roles."""

    all: RoleTable | None = Field(
        default=None, description="servers with every role; etcd, cache and monitor can be listed separately"
    )
    lb: RoleTable | None = Field(default=None, description="load balancers: HAProxy, keepalived, the virtual addresses")
    web: RoleTable | None = Field(default=None, description="web servers: nginx, static files")
    app: RoleTable | None = Field(default=None, description="the apps, PgBouncer")
    db: RoleTable | None = Field(default=None, description="PostgreSQL under Patroni")
    etcd: RoleTable | None = Field(
        default=None, description="leader election for the database; three of the db servers when left out"
    )
    cache: RoleTable | None = Field(
        default=None, description="Valkey and Sentinel; three of the db servers when left out"
    )
    monitor: RoleTable | None = Field(
        default=None, description="Prometheus and Alertmanager; two web servers when left out"
    )
