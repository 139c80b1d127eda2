"""The environment variables that a project reads, and which of them the site can fill in."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from colonnade.components.app.environment import SET
from colonnade.release.recognition.sources import Module, argument, name_of, text_of, texts_in

READERS = ("os.environ.get", "os.getenv", "environ.get", "getenv", "config")
"""`config` is python-decouple's."""
DATABASE = r"(?:DATABASE|DB|POSTGRES|POSTGRESQL|PG|SQL|RDS)"
CACHE = r"(?:REDIS|VALKEY|CACHE|BROKER|CELERY_BROKER|CELERY_RESULT|RESULT|RQ|RQ_REDIS|DRAMATIQ_BROKER|CHANNEL)"
OWN = r"(?:(?<!_)|(?<=SITE_)|(?<=APP_)|(?<=WEB_)|(?<=PUBLIC_)|(?<=DJANGO_))"
"""No domain of a mail service or an object store."""
DIALECT = re.compile(r"^postgresql\+\w+(?=://)")
KNOWN = tuple(
    (re.compile(rf"^(?:\w+_)?(?:{pattern})$"), value)
    for pattern, value in (
        (rf"{DATABASE}_?(?:URL|URI|DSN)|SQLALCHEMY_DATABASE_URI", "${DATABASE_URL}"),
        (rf"{DATABASE}_?(?:HOST|HOSTNAME|SERVER)", "${DATABASE_HOST}"),
        (rf"{DATABASE}_?PORT", "${DATABASE_PORT}"),
        (rf"{DATABASE}_?(?:NAME|DB|DATABASE)", "${DATABASE_NAME}"),
        (rf"{DATABASE}_?(?:USER|USERNAME)", "${DATABASE_USER}"),
        (rf"{DATABASE}_?(?:PASSWORD|PASSWD|PASS|PWD)", "${DATABASE_PASSWORD}"),
        (
            rf"{CACHE}_?(?:URL|URI|LOCATION)|(?:CELERY|RESULT)_BACKEND|CELERY_BROKER|(?<!USE_)(?<!ENABLE_)REDIS",
            "${REDIS_URL}",
        ),
        (r"(?:REDIS|VALKEY)_?HOST", "${VALKEY_HOST}"),
        (r"(?:REDIS|VALKEY)_?PORT", "${VALKEY_PORT}"),
        (r"(?:REDIS|VALKEY)_?(?:USER|USERNAME)", "${VALKEY_USER}"),
        (r"(?:REDIS|VALKEY)_?(?:PASSWORD|PASS)", "${VALKEY_PASSWORD}"),
        (r"SECRET_KEY", "${SECRET_KEY}"),
        (rf"ALLOWED_HOSTS?|SERVER_NAME|{OWN}DOMAIN(?:_NAME)?", "${DOMAIN}"),
        (r"CSRF_TRUSTED_ORIGINS|(?:SITE|BASE|PUBLIC|FRONTEND)_URL", "https://${DOMAIN}"),
        (r"DEBUG", "0"),
    )
)
SECRET = re.compile(r"PASSWORD|SECRET|TOKEN|KEY|DSN|CREDENTIAL")


@dataclass(frozen=True, slots=True)
class Variable:
    """One that the project reads."""

    name: str
    required: bool
    """The project does not start without it."""


@dataclass(frozen=True, slots=True)
class Filled:
    """What of them goes into the spec."""

    env: dict[str, str]
    secrets: tuple[str, ...]
    open: tuple[str, ...]
    """Required ones of which only the operator knows the value."""


def variables(modules: Iterable[Module]) -> tuple[Variable, ...]:
    """Each once; required when one place needs it."""
    required_by_name = dict[str, bool]()
    for variable in (variable for module in modules for variable in _of_module(module)):
        required_by_name[variable.name] = required_by_name.get(variable.name, False) or variable.required
    return tuple(Variable(name, required) for name, required in required_by_name.items())


def fill(app_variables: Iterable[Variable]) -> Filled:
    env, secrets, unknown = dict[str, str](), list[str](), list[str]()
    for variable in app_variables:
        name = variable.name
        value = next((value for pattern, value in KNOWN if pattern.match(name.upper())), None)
        if name in SET:
            continue  # Every app has it.
        if value is not None:
            env[name] = value
        elif variable.required:
            (secrets if SECRET.search(name.upper()) else unknown).append(name)
    return Filled(env, tuple(secrets), tuple(unknown))


def dialects(module: Module) -> Iterator[str]:
    """URLs that name a driver for SQLAlchemy; its asynchronous engines take no other ones."""
    yield from texts_in(module.tree)
    if any(name_of(call.func).endswith("create_async_engine") for call in module.calls):
        yield "postgresql+asyncpg://"


def database_url(texts: Iterable[str]) -> str | None:
    """With the driver that the first of these URLs names, as `postgresql+asyncpg://`; None where none does."""
    dialect = next((match[0] for text in texts if (match := DIALECT.match(text))), None)
    place = "${DATABASE_USER}:${DATABASE_PASSWORD}@${DATABASE_HOST}:${DATABASE_PORT}/${DATABASE_NAME}"
    return f"{dialect}://{place}" if dialect else None


def _of_module(module: Module) -> Iterator[Variable]:
    optional = frozenset(_looked_for(module))
    for node in ast.walk(module.tree):
        if isinstance(node, ast.Subscript):
            # A WSGI request's `environ` is another one.
            if name_of(node.value) == "os.environ" and isinstance(node.ctx, ast.Load) and text_of(node.slice):
                name = str(text_of(node.slice))
                yield Variable(name, name not in optional)
        elif isinstance(node, ast.Call):
            yield from _of_call(node)
        elif isinstance(node, ast.ClassDef) and any(name_of(base).endswith("BaseSettings") for base in node.bases):
            yield from _of_settings(node)


def _looked_for(module: Module) -> Iterator[str | None]:
    """`if "NAME" in os.environ`."""
    for node in ast.walk(module.tree):
        if isinstance(node, ast.Compare) and name_of(node.comparators[0]) == "os.environ":
            yield text_of(node.left)


def _of_call(call: ast.Call) -> Iterator[Variable]:
    function = name_of(call.func)
    name = text_of(argument(call, 0, "name"))
    if function == "dj_database_url.config":
        yield Variable(text_of(argument(call, 9, "env")) or "DATABASE_URL", False)
    elif name and re.fullmatch(r"[A-Za-z_]\w*", name):
        if function in READERS:
            optional = function != "config" or argument(call, 1, "default") is not None
            yield Variable(name, not optional)
        elif function == "env" or function.startswith("env."):
            yield Variable(name, argument(call, 1, "default") is None)


def _of_settings(definition: ast.ClassDef) -> Iterator[Variable]:
    """Fields of pydantic's settings: variables in capitals, behind a prefix."""
    named = [(node.arg, node.value) for node in ast.walk(definition) if isinstance(node, ast.keyword)]
    named += [(name_of(node.targets[0]), node.value) for node in ast.walk(definition) if isinstance(node, ast.Assign)]
    prefix = next((text_of(value) for name, value in named if name == "env_prefix"), None) or ""
    for field in definition.body:
        if (
            isinstance(field, ast.AnnAssign)
            and isinstance(field.target, ast.Name)
            and field.target.id != "model_config"
        ):
            yield Variable(f"{prefix}{field.target.id}".upper(), field.value is None)
