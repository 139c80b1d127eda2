"""`[redirects]`, `[access.NAME]` and `[rate_limits.NAME]`: rules that the load balancers apply."""

from __future__ import annotations

from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.networks import Network
from colonnade.model.option_values import SecretName, one_or_more
from colonnade.spec.tables.values import RULE_PATH, USER, Host, Line

RulePath = Annotated[str, Field(pattern=RULE_PATH, max_length=1000)]
Hosts = Annotated[tuple[Host, ...], BeforeValidator(one_or_more, json_schema_input_type=Host | list[str])]
Paths = Annotated[tuple[RulePath, ...], BeforeValidator(one_or_more, json_schema_input_type=RulePath | list[str])]
Method = Literal["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"]


class RedirectTable(Table):
    """Where a redirect leads: its target in quotes, or a table."""

    to: Line | Literal[False] = Field(
        examples=["/new"],
        description="The path, host name or URL to which the redirect leads. `false` removes the redirect in an "
        "environment.",
    )
    status: Literal[301, 302, 303, 307, 308] = Field(
        default=308,
        description="The HTTP status of the redirect. 301 and 308 are permanent. 307 and 308 keep the request's "
        "method and body.",
    )


def _target_or_table(value: Any) -> Any:
    return value if isinstance(value, dict) else {"to": value}


RedirectEntry = Annotated[
    RedirectTable, BeforeValidator(_target_or_table, json_schema_input_type=str | Literal[False] | RedirectTable)
]


class ScopeTable(Table):
    host: Hosts = Field(
        default=(),
        examples=["shop.example.com"],
        description="The host names to which the rule applies. Without the key, the rule applies to the host names of "
        "all apps.",
    )
    path: Paths = Field(
        default=(),
        examples=["/admin"],
        description="The paths to which the rule applies, each with all paths below. Without the key, the rule "
        "applies to all paths.",
    )


class AccessTable(ScopeTable):
    """Who may ask for a host or a path. With both allow and users, one of them is enough."""

    allow: tuple[Network, ...] = Field(
        default=(),
        examples=[["198.51.100.0/24"]],
        description="The addresses and networks that get access without a password.",
    )
    users: dict[Annotated[str, Field(pattern=USER)], SecretName] = Field(
        default_factory=dict,
        examples=[{"ada": "ADMIN_PASSWORD"}],
        description="The users who can log in. Each user maps to the name of the secret that holds the user's "
        "password.",
    )
    deny: tuple[Network, ...] = Field(
        default=(),
        examples=[["192.0.2.128/25"]],
        description="The addresses and networks that get 403, whatever `allow` and `users` say.",
    )
    deny_agents: tuple[Annotated[Line, Field(min_length=3, max_length=200)], ...] = Field(
        default=(),
        examples=[["ExampleBot"]],
        description="The texts in a User-Agent header for which a request gets 403, in upper or lower case.",
    )
    public: Paths = Field(
        default=(), examples=["/webhooks"], description="The paths that stay open to everybody despite the rule."
    )


class RateLimitTable(ScopeTable):
    """How often one address may ask for a host or a path."""

    requests: int = Field(
        ge=1,
        le=1_000_000,
        examples=[10],
        description="The number of requests that one address may send within `seconds`. Further requests get 429.",
    )
    seconds: int = Field(default=60, ge=1, le=86400, description="The seconds over which the requests are counted.")
    methods: tuple[Method, ...] = Field(
        default=(),
        examples=[["POST"]],
        description="The HTTP methods whose requests are counted. GET includes HEAD. Without the key, all requests "
        "are counted.",
    )
