"""`[redirects]`, `[access.NAME]` and `[rate_limits.NAME]`: rules that the load balancers apply."""

from __future__ import annotations

from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.networks import Network
from colonnade.model.option_values import SecretName
from colonnade.spec.tables.values import RULE_PATH, USER, Host, Line, one_or_more

RulePath = Annotated[str, Field(pattern=RULE_PATH, max_length=1000)]
Hosts = Annotated[tuple[Host, ...], BeforeValidator(one_or_more, json_schema_input_type=Host | list[str])]
Paths = Annotated[tuple[RulePath, ...], BeforeValidator(one_or_more, json_schema_input_type=RulePath | list[str])]
Method = Literal["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"]


class RedirectTable(Table):
    """Where a redirect leads: its target in quotes, or a table."""

    to: Line | Literal[False] = Field(
        examples=["/new"], description="path, host name or URL; false in an environment that has no such redirect"
    )
    status: Literal[301, 302, 303, 307, 308] = Field(
        default=308, description="301 and 308 are permanent; 307 and 308 keep the method and the body"
    )


def _target_or_table(value: Any) -> Any:
    return value if isinstance(value, dict) else {"to": value}


RedirectEntry = Annotated[
    RedirectTable, BeforeValidator(_target_or_table, json_schema_input_type=str | Literal[False] | RedirectTable)
]


class ScopeTable(Table):
    host: Hosts = Field(
        default=(), examples=["shop.example.com"], description="host names it covers; those of all apps when not set"
    )
    path: Paths = Field(
        default=(), examples=["/admin"], description="paths it covers, each with all below it; all when not set"
    )


class AccessTable(ScopeTable):
    """Who may ask for a host or a path. With both allow and users, one of them is enough."""

    allow: tuple[Network, ...] = Field(
        default=(), examples=[["198.51.100.0/24"]], description="addresses and networks that pass without a password"
    )
    users: dict[Annotated[str, Field(pattern=USER)], SecretName] = Field(
        default_factory=dict,
        examples=[{"ada": "ADMIN_PASSWORD"}],
        description="who may log in: the name of the secret that holds each one's password",
    )
    public: Paths = Field(default=(), examples=["/webhooks"], description="paths that it leaves open to everybody")


class RateLimitTable(ScopeTable):
    """How often one address may ask for a host or a path."""

    requests: int = Field(ge=1, le=1_000_000, examples=[10], description="requests from one address before it gets 429")
    seconds: int = Field(default=60, ge=1, le=86400, description="time in which they are counted")
    methods: tuple[Method, ...] = Field(
        default=(), examples=[["POST"]], description="what counts; GET includes HEAD; all when not set"
    )
