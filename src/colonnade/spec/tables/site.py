"""The spec as a whole: the site's name and addresses, and the tables in it that are no component's."""

from __future__ import annotations

from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.networks import Network
from colonnade.model.option_values import SecretName
from colonnade.model.site import SSH_TIMEOUT
from colonnade.spec.tables.apps import AppTable
from colonnade.spec.tables.edge import AccessTable, RateLimitTable, RedirectEntry
from colonnade.spec.tables.operators import OperatorTable
from colonnade.spec.tables.servers import ServersTable
from colonnade.spec.tables.values import APP_NAME, HOSTNAME, LOGIN, NAME, OPERATOR, Addresses, Line


def port_or_ports(value: Any) -> Any:
    return tuple(value) if isinstance(value, list | tuple) else (value,)


Port = Annotated[int, Field(ge=1, le=65535, strict=True)]
Ports = Annotated[
    tuple[Port, ...], Field(min_length=1), BeforeValidator(port_or_ports, json_schema_input_type=Port | list[Port])
]


class SshTable(Table):
    """How the operator logs in; what is not set is left to ssh_config and the agent."""

    user: str = Field(default="root", pattern=LOGIN, description="The user as whom colonnade logs in to the servers.")
    port: Ports | None = Field(
        default=None,
        examples=[2222, [22, 2222]],
        description="The port on which sshd listens, and which the firewall opens. Of a list, colonnade logs in at the "
        "first port: to move sshd, apply `[22, 2222]` and then `2222`. Without the key, the firewall opens port 22.",
    )
    key: Line | None = Field(default=None, description="The file with your private SSH key, relative to the spec.")
    known_hosts: Line | None = Field(
        default=None, description="The file with the servers' host keys, relative to the spec."
    )
    via: Literal["lb"] | None = Field(
        default=None,
        description="The role of the jump hosts for servers without a public address. colonnade uses any load "
        "balancer that answers.",
    )
    allow: Annotated[tuple[Network, ...], Field(min_length=1)] | None = Field(
        default=None,
        description="The networks that may connect to the SSH port. Without the key, everybody may connect.",
    )
    timeout: int = Field(
        default=SSH_TIMEOUT,
        ge=5,
        le=3600,
        description="The seconds for which a busy server may make no progress with a login or with the start of a "
        "unit. Above the default, `status` and `deploy` also wait longer in proportion.",
    )


class LabTable(Table):
    """What `colonnade lab` does otherwise."""

    suites: dict[str, Literal["trixie", "forky"]] = Field(
        default_factory=dict,
        examples=[{"app2": "forky"}],
        description="The Debian release of single lab machines, by the server's name. All other machines run trixie.",
    )


class SecretTable(Table):
    """Where `colonnade secrets pull` gets a secret's value."""

    command: Line = Field(
        examples=["op read op://shop/stripe/key"],
        description="The shell command that prints the secret's value. The command runs in the spec's folder.",
    )


class SpecTable(Table):
    """A site: its name, its servers, its apps."""

    name: str = Field(
        pattern=NAME,
        examples=["shop"],
        description="The name of the site, which appears in the site's certificates, files and host names. The name "
        "cannot change later.",
    )
    domain: str = Field(
        pattern=HOSTNAME,
        max_length=253,
        examples=["shop.example.com"],
        description="The host name under which visitors reach the site.",
    )
    vip: Addresses | None = Field(
        default=None,
        examples=["203.0.113.10"],
        description="The virtual (floating) IP addresses, which move to another load balancer after a failure. With "
        "one address, one load balancer serves at a time. Without the key, DNS must name every load "
        "balancer.",
    )
    partner: Annotated[str, Field(pattern=NAME)] | None = Field(
        default=None,
        examples=["production"],
        description="The environment for which this environment is the standby. The key is allowed only in an "
        "environment's own file.",
    )
    servers: ServersTable = Field(description="The servers of the site, by role and then by name.")
    ssh: SshTable = Field(default_factory=SshTable, description="The settings for SSH logins to the servers.")
    operators: dict[Annotated[str, Field(pattern=OPERATOR)], OperatorTable] = Field(
        default_factory=dict, description="The people who can log in to the servers and open the secrets file, by name."
    )
    secrets: dict[SecretName, SecretTable] = Field(
        default_factory=dict,
        description="The secrets whose values `colonnade secrets pull` gets from a command, by name.",
    )
    lab: LabTable = Field(default_factory=LabTable, description="The settings of the lab's machines.")
    apps: Annotated[dict[Annotated[str, Field(pattern=APP_NAME)], AppTable], Field(min_length=1)] = Field(
        description="The apps of the site, by name."
    )
    redirects: dict[str, RedirectEntry] = Field(
        default_factory=dict, description="The redirects that the load balancers send, by the old host name or path."
    )
    access: dict[Annotated[str, Field(pattern=NAME)], AccessTable] = Field(
        default_factory=dict,
        description="The rules that protect hosts or paths with a password or a list of addresses, by name.",
    )
    rate_limits: dict[Annotated[str, Field(pattern=NAME)], RateLimitTable] = Field(
        default_factory=dict,
        description="The rules that limit how often one address may request a host or a path, by name.",
    )
