"""Servers in a spec: by role, then by name, one table for each."""

from __future__ import annotations

from typing import Annotated

from pydantic import BeforeValidator, Discriminator, Field, Tag

from colonnade.components.shared.spec_table import Table
from colonnade.spec.tables.values import NAME, Address, Addresses, Line, MemorySize, address_or_table, names_or_servers


class ServerTable(Table):
    """One server: its address in quotes, or a table."""

    address: Address | None = Field(
        default=None, description="The IP address at which the other servers reach this server."
    )
    public: Addresses | None = Field(
        default=None,
        description="The IP addresses at which visitors and operators reach this server, if those addresses differ "
        "from `address`.",
    )
    ssh: Line | None = Field(
        default=None,
        description="The host name or SSH alias with which colonnade logs in to the server. Without the key, "
        "colonnade uses an address of the server.",
    )
    zone: Line | None = Field(
        default=None,
        description="The name of the server's rack, room or hypervisor. Servers in one zone can fail together. "
        "Without the key, the server is alone in a zone.",
    )
    weight: int = Field(
        default=100,
        ge=1,
        le=256,
        description="The server's share of the requests, relative to the weights of the other servers.",
    )
    backup: bool = Field(
        default=False,
        description="Whether the server gets requests only while no other server of the same role serves. The key is "
        "unrelated to `[backups]`.",
    )
    dedicated: bool = Field(
        default=False,
        description="Whether this app server runs only the processes, jobs and apps that name the server in their "
        "`servers`.",
    )
    memory: MemorySize | None = Field(
        default=None,
        examples=["768M"],
        description="The memory that the site may use on this server. Without the key, the site may use all of the "
        "server's memory.",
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
        default=None,
        description="The servers that have every role. You can still list `etcd`, `cache` and `monitor` separately.",
    )
    lb: RoleTable | None = Field(
        default=None,
        description="The load balancers, which run HAProxy and keepalived, and hold the virtual addresses.",
    )
    web: RoleTable | None = Field(
        default=None,
        description="The web servers, which run nginx and serve static files. Your code runs on the servers in `app`.",
    )
    app: RoleTable | None = Field(default=None, description="The app servers, which run your apps and PgBouncer.")
    db: RoleTable | None = Field(default=None, description="The database servers, which run PostgreSQL under Patroni.")
    etcd: RoleTable | None = Field(
        default=None,
        description="The servers that run etcd, which elects the database's primary. Without the key, three database "
        "servers run etcd.",
    )
    cache: RoleTable | None = Field(
        default=None,
        description="The cache servers, which run Valkey and Sentinel. Without the key, three database servers run "
        "the cache.",
    )
    monitor: RoleTable | None = Field(
        default=None,
        description="The monitors, which run Prometheus and Alertmanager. Without the key, two web servers are the "
        "monitors.",
    )
