"""What an application finds in its environment, and what its own variables may refer to."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from types import MappingProxyType

from colonnade.components.shared.cache_socket import cache_socket
from colonnade.components.shared.postgres.clients import PORTS, RUNS_POOL, SOCKET_FOLDERS, Client
from colonnade.components.shared.postgres.direct import VARIABLE as DIRECT
from colonnade.components.shared.postgres.direct import direct_url, is_direct
from colonnade.components.shared.rendering import render
from colonnade.components.uploads.api import uploads_mount
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.variable_sizes import ALL_VARIABLES, size_problem
from colonnade.model.vault import Vault
from colonnade.onhost.lib.role_names import reserve_of

FILE = "/etc/colonnade/apps/app.env"
# Their endpoints are beside the application.
DATABASE_HOST = CACHE_HOST = "127.0.0.1"
REFERENCE = re.compile(r"\$(\$?)\{([A-Za-z_][A-Za-z0-9_]*)\}")

REFERENCES = MappingProxyType(
    {
        "DOMAIN": "the app's first host name",
        "DOMAINS": "all its host names, with commas between them",
        "SECRET_KEY": "a random key of the app's own",
        "SECRET_KEY_FALLBACKS": "former keys that are still accepted, with commas between them; mostly empty",
        "DATABASE_URL": "the primary",
        "DATABASE_SESSION_URL": "the primary, through a connection that no other client shares",
        DIRECT: "in place of DATABASE_URL, for clients of libpq: the primary, without the local proxy",
        "DATABASE_REPLICA_URL": "replicas within the lag limit, else the primary",
        "DATABASE_HOST": "parts of DATABASE_URL, for programs that want them one by one",
        "DATABASE_PORT": "",
        "DATABASE_NAME": "",
        "DATABASE_USER": "",
        "DATABASE_PASSWORD": "",
        "DATABASE_SOCKET_HOST": "in place of DATABASE_HOST: the folder of a Unix socket, where the port has one",
        "VALKEY_URL": "the app's cache",
        "REDIS_URL": "the same, as clients of Redis write it",
        "REDIS_SOCKET_URL": "in place of REDIS_URL: a Unix socket, as redis-py writes it",
        "VALKEY_HOST": "parts of VALKEY_URL",
        "VALKEY_PORT": "",
        "VALKEY_USER": "",
        "VALKEY_PASSWORD": "",
        "UPLOADS": "the absolute path of the folder `uploads`",
    }
)
"""Names that a value of `env` may hold as `${NAME}`, besides the app's secrets."""

FALLBACKS = "SECRET_KEY_FALLBACKS"
SET = (
    *("DATABASE_URL", "DATABASE_SESSION_URL", "DATABASE_REPLICA_URL", "VALKEY_URL", "REDIS_URL", "SECRET_KEY"),
    *("DATABASE_HOST", "DATABASE_SOCKET_HOST", "DATABASE_PORT", "DATABASE_NAME", "DATABASE_USER", "DATABASE_PASSWORD"),
    *("REDIS_SOCKET_URL", "DOMAIN", "DOMAINS"),
)
"""Those that are variables of the application too."""

PLACEHOLDER = "c011ec70" * 8
"""In place of each secret in `collect`. Apps check their key: NetBox for 50 characters, Outline for 64 hex digits."""


def workers_client(app: App) -> Client:
    """Returns the kind of client as which the app's workers and processes reach the database."""
    return Client.SESSIONS if app.database.pool == "session" else Client.POOLS


def uses_socket(app: App) -> bool:
    """Return whether one of the app's variables refers to the Unix socket of its database or of its cache."""
    references = ("${DATABASE_SOCKET_HOST}", "${REDIS_SOCKET_URL}")
    return is_direct(app) or any(reference in value for _, value in app.env for reference in references)


def values(
    app: App, host: str, passwords: Mapping[str, str], client: Client, *, has_socket: bool = True
) -> dict[str, str]:
    """Returns the value of each variable that an app may refer to. `passwords` are as in `environment`."""
    name = app.name
    database = f"{passwords['database_user']}:{passwords['database']}@{DATABASE_HOST}"
    port, session_port = PORTS[client], PORTS[Client.SESSIONS if client is Client.POOLS else client]
    cache = f"{name}:{passwords['cache']}@{CACHE_HOST}:{app.cache_port}/0"
    # A rehearsal of a migration can redirect only TCP.
    has_cache_socket = has_socket and client is not Client.MIGRATIONS
    socket_url = f"unix://{name}:{passwords['cache']}@{cache_socket(app)}?db=0"
    return {
        "DOMAIN": host,
        "DOMAINS": ",".join(app.hosts or (host,)),
        "SECRET_KEY": passwords["secret_key"],
        "SECRET_KEY_FALLBACKS": passwords["former_keys"],
        "DATABASE_URL": f"postgresql://{database}:{port}/{name}",
        "DATABASE_SESSION_URL": f"postgresql://{database}:{session_port}/{name}",
        DIRECT: f"postgresql://{database}:{port}/{name}",
        "DATABASE_REPLICA_URL": f"postgresql://{database}:{port}/{name}_replica",
        "DATABASE_HOST": DATABASE_HOST,
        "DATABASE_PORT": str(port),
        "DATABASE_NAME": name,
        "DATABASE_USER": passwords["database_user"],
        "DATABASE_PASSWORD": passwords["database"],
        "DATABASE_SOCKET_HOST": SOCKET_FOLDERS.get(client, DATABASE_HOST) if has_socket else DATABASE_HOST,
        "VALKEY_URL": f"valkey://{cache}",
        "REDIS_URL": f"redis://{cache}",
        "REDIS_SOCKET_URL": socket_url if has_cache_socket else f"redis://{cache}",
        "VALKEY_HOST": CACHE_HOST,
        "VALKEY_PORT": str(app.cache_port),
        "VALKEY_USER": name,
        "VALKEY_PASSWORD": passwords["cache"],
        "UPLOADS": uploads_mount(app),
        **dict(app.private_urls),
    }


def _passwords(vault: Vault, app: App) -> dict[str, str]:
    secret_key, *former_keys = vault.secret_keys(app.name, app.secret_key_length)
    database = vault.login(app.name, f"postgres/app/{app.name}")
    return {
        "database_user": database.user,
        "database": database.password,
        "cache": vault.password(f"valkey/{app.name}"),
        "secret_key": secret_key,
        "former_keys": ",".join(former_keys),
    }


def runs_variable(layout: Layout, app: App, pool: str = RUNS_POOL) -> tuple[str, str]:
    """Returns where servers agree on who runs a job or holds a lease, whatever database the app itself uses."""
    login = layout.vault.login(app.name, f"postgres/app/{app.name}")
    address = f"{DATABASE_HOST}:{PORTS[Client.POOLS]}/{pool.format(app=app.name)}"
    return "COLONNADE_RUNS_URL", f"postgresql://{login.user}:{login.password}@{address}"


def environment(
    layout: Layout, app: App, client: Client | None = None, *, has_socket: bool = True, is_reserve: bool = False
) -> list[tuple[str, str]]:
    """Returns the variables of the app's workers, or of another kind of database client.

    The app's values come last and win.
    """
    vault = layout.vault
    passwords = _passwords(vault, app)
    if is_reserve:
        passwords["database_user"] = reserve_of(passwords["database_user"])
    # An image has the sockets' folders mounted only if its variables refer to them.
    has_socket = has_socket and (app.image is None or uses_socket(app))
    defaults = values(app, layout.site.host_of(app), passwords, client or workers_client(app), has_socket=has_socket)
    # Jobs and commands keep the proxy: they often pass the address on to tools that take only one host.
    if is_direct(app) and has_socket and client is None:
        defaults[DIRECT] = direct_url(layout, app)
    secrets = {name: vault.value(name) or "" for name in app.secrets}
    record = [runs_variable(layout, app)] if app.jobs else []
    # Only after a rotation: many programs would take an empty text for a key.
    former = [(FALLBACKS, defaults[FALLBACKS])] if defaults[FALLBACKS] else []
    variables = [
        *((name, defaults[name]) for name in SET),
        *app.private_urls,
        *former,
        *record,
        *expanded(app, {**defaults, **secrets}),
        *secrets.items(),
    ]
    _require_passable(app, dict(variables))
    return variables


def _require_passable(app: App, variables: Mapping[str, str]) -> None:
    """Raises UserError for variables with which no worker could start. References count with their values."""
    where, hint = f"apps.{app.spec_name}.env", "put large data into a file of the release, or into the database"
    for name, value in variables.items():
        if problem := size_problem(name, value):
            raise UserError(f"{where}.{name}", problem, hint)
    if (size := sum(len(f"{name}={value}".encode()) for name, value in variables.items())) > ALL_VARIABLES:
        problem = f"the variables and secrets have {size:,} bytes together, and Linux passes at most {ALL_VARIABLES:,}"
        raise UserError(where, problem, hint)


def variables_file(layout: Layout, app: App, client: Client | None) -> str:
    """Returns a file with all variables of a client for `try`, which can count queries only on TCP."""
    return render("app", FILE, variables=environment(layout, app, client, has_socket=False))


def overrides(layout: Layout, app: App, client: Client, *, is_reserve: bool = False) -> list[tuple[str, str]]:
    """Returns the variables in which this client differs from the workers."""
    of_client = environment(layout, app, client, is_reserve=is_reserve)
    return sorted(dict(of_client).items() - dict(environment(layout, app)).items())


def placeholders(app: App) -> str:
    """Renders the app's environment file with placeholders for secrets.

    It is for a command that needs the form of the variables and must not have the secrets.
    """
    passwords = dict.fromkeys(("database_user", "database", "cache"), "collect")
    passwords |= {"secret_key": PLACEHOLDER, "former_keys": ""}
    secrets = dict.fromkeys(app.secrets, PLACEHOLDER)
    defaults = values(app, app.hosts[0] if app.hosts else "localhost", passwords, workers_client(app), has_socket=False)
    pairs = [*((name, defaults[name]) for name in SET), *app.private_urls]
    return render("app", FILE, variables=[*pairs, *expanded(app, {**defaults, **secrets}), *secrets.items()])


def expanded(app: App, variables: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Yields the app's variables with their references expanded. `$${NAME}` stands for `${NAME}` itself."""

    def meant(match: re.Match[str]) -> str:
        return f"${{{match[2]}}}" if match[1] else variables[match[2]]

    for name, value in app.env:
        yield name, REFERENCE.sub(meant, value)


def unknown(value: str, secrets: tuple[str, ...]) -> str | None:
    """Returns the first reference in a value that names neither a variable of the site nor a secret."""
    names = (match[2] for match in REFERENCE.finditer(value) if not match[1])
    return next((name for name in names if name not in REFERENCES and name not in secrets), None)
