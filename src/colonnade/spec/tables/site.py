"""The spec as a whole: the site's name and addresses, and the tables in it that are no component's."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.networks import Network
from colonnade.model.option_values import SecretName
from colonnade.model.site import SSH_TIMEOUT
from colonnade.spec.tables.apps import AppTable
from colonnade.spec.tables.edge import AccessTable, RateLimitTable, RedirectEntry
from colonnade.spec.tables.operators import OperatorTable
from colonnade.spec.tables.servers import ServersTable
from colonnade.spec.tables.values import APP_NAME, HOSTNAME, LOGIN, NAME, OPERATOR, Addresses, Line


class SshTable(Table):
    """How the operator logs in; what is not set is left to ssh_config and the agent."""

    user: str = Field(default="root", pattern=LOGIN, description="login name on the servers")
    key: Line | None = Field(default=None, description="private key file, relative to the spec")
    known_hosts: Line | None = Field(default=None, description="file of host keys, relative to the spec")
    via: Literal["lb"] | None = Field(
        default=None, description="reach servers with a private address alone through a load balancer, any that answers"
    )
    allow: Annotated[tuple[Network, ...], Field(min_length=1)] | None = Field(
        default=None, description="networks that may open SSH; everybody when not set"
    )
    timeout: int = Field(
        default=SSH_TIMEOUT,
        ge=5,
        le=3600,
        description="seconds a busy server may make no progress with a login or a unit's start; above the default, "
        "`status` and `deploy` wait longer in proportion",
    )


class LabTable(Table):
    """What `colonnade lab` does otherwise."""

    suites: dict[str, Literal["trixie", "forky"]] = Field(
        default_factory=dict,
        examples=[{"app2": "forky"}],
        description="Debian of single machines, by server; trixie when not set",
    )


class SecretTable(Table):
    """Where `colonnade secrets pull` gets a secret's value."""

    command: Line = Field(
        examples=["op read op://shop/stripe/key"], description="shell command that prints it, run in the spec's folder"
    )


class SpecTable(Table):
    """A site: its name, its servers, its apps."""

    name: str = Field(
        pattern=NAME,
        examples=["shop"],
        description="name of the site: in its certificates, files and host names",
    )
    domain: str = Field(
        pattern=HOSTNAME,
        max_length=253,
        examples=["shop.example.com"],
        description="host name of the site",
    )
    vip: Addresses | None = Field(
        default=None,
        examples=["203.0.113.10"],
        description="addresses that a load balancer always holds: one for active-passive, more for active-active; "
        "without any, DNS names every load balancer",
    )
    partner: Annotated[str, Field(pattern=NAME)] | None = Field(
        default=None,
        examples=["production"],
        description="only in an environment's overlay: makes this environment the standby of that environment",
    )
    servers: ServersTable = Field(description="servers by role and name")
    ssh: SshTable = Field(default_factory=SshTable, description="how the operator logs in, and who may")
    operators: dict[Annotated[str, Field(pattern=OPERATOR)], OperatorTable] = Field(
        default_factory=dict, description="who can log in to the servers and open the secrets file, by name"
    )
    secrets: dict[SecretName, SecretTable] = Field(
        default_factory=dict, description="secrets whose values come from a command, by name"
    )
    lab: LabTable = Field(default_factory=LabTable, description="machines of the lab")
    apps: Annotated[dict[Annotated[str, Field(pattern=APP_NAME)], AppTable], Field(min_length=1)] = Field(
        description="apps by name"
    )
    redirects: dict[str, RedirectEntry] = Field(
        default_factory=dict, description="where the load balancers send clients, by the old host name or path"
    )
    access: dict[Annotated[str, Field(pattern=NAME)], AccessTable] = Field(
        default_factory=dict, description="passwords and lists of addresses for hosts or paths, by name"
    )
    rate_limits: dict[Annotated[str, Field(pattern=NAME)], RateLimitTable] = Field(
        default_factory=dict, description="limits of requests for hosts or paths, by name"
    )
