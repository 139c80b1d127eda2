"""The site's values for variables that lead to a database or a cache of the project."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from colonnade.components.app.api import REFERENCES, SET
from colonnade.init.declarations import HOST, LOCAL, Variable

SITE_SERVICES = {"postgres": "DATABASE", "cache": "VALKEY"}
EXTERNAL = "external"
"""The role of another party's service."""
PARTS = {
    "HOST": "HOST|HOSTNAME|SERVER|IP",
    "PORT": "PORT",
    "USER": "USER|USERNAME",
    "PASSWORD": "PASSWORD|PASSWD|PASS|PWD",
    "NAME": "NAME|DB|DATABASE",
}
"""The endings of the variables beside one that names a service."""
DATABASE = r"(?:DATABASE|DB|POSTGRES|POSTGRESQL|PG|SQL|RDS|DATASOURCE)"
SECOND_DATABASE = re.compile(
    rf"(?:\w+_)?(?:DEV|TEST|TESTING|SHADOW|EXTERNAL|LEGACY|OLD|SOURCE|REMOTE|IMPORT)_{DATABASE}_"
    rf"|{DATABASE}_(?:\w+_)?TEST(?:_|$)"
)
"""With the site's values, tests or an import would write to the production database."""
ADDRESS_NAME = re.compile(r"HOST|SERVER|ADDR|ENDPOINT|UR[LI]|_IP$")
OTHER_DATABASE = re.compile(r"(?:jdbc:)?(?:mysql|mariadb|mongodb|sqlserver|mssql)[\w+]*://")
PLACE = "${DATABASE_HOST}:${DATABASE_PORT}/${DATABASE_NAME}"


def roles_of(variables: Sequence[Variable], services: Mapping[str, str]) -> dict[str, str]:
    """Returns the role of the service that each variable leads to. DB_USER follows DB_HOST."""
    roles = {variable.name: role for variable in variables if (role := _role(variable, services))}
    by_prefix = {_part_of(name)[0]: role for name, role in roles.items() if _part_of(name)[1] == "HOST"}
    parts = ((variable.name, *_part_of(variable.name)) for variable in variables)
    return {name: by_prefix[prefix] for name, prefix, part in parts if part and prefix in by_prefix} | roles


def _role(variable: Variable, services: Mapping[str, str]) -> str | None:
    value = variable.value or ""
    match = HOST.fullmatch(value)
    if not match or not (match[2] or "://" in value or ADDRESS_NAME.search(variable.name.upper())):
        return None
    if OTHER_DATABASE.match(value):
        return "database"
    if match[1] not in services and re.match(r"https?://[\w-]+([:/]|$)", value) and not LOCAL.search(value):
        # Only the project's own network knows a name without a dot.
        return "app"
    is_external = by_url(value) and "." in match[1] and not LOCAL.search(match[1]) and variable.name not in SET
    return services.get(match[1]) or (EXTERNAL if is_external else None)


def site_value(variable: Variable, role: str | None) -> str | None:
    """Returns the site's value for a variable that leads to a service with this role, or None."""
    value = variable.value or ""
    if variable.site_value or role == EXTERNAL:
        return variable.site_value or None
    if url := by_url(value):
        return url
    service, part = SITE_SERVICES.get(role or ""), _part_of(variable.name)[1]
    if "://" in value:
        return None
    if service and re.fullmatch(r"[\w.-]+:\d+", value) and part != "PASSWORD":
        return f"${{{service}_HOST}}:${{{service}_PORT}}"
    return f"${{{service}_{part}}}" if f"{service}_{part}" in REFERENCES else None


def by_url(value: str) -> str | None:
    """Returns the site's URL with the driver and the options of the project's URL.

    PgBouncer is on the app's server and offers no TLS.
    """
    if re.match(r"(?:redis|valkey)s?://.", value):
        return "${REDIS_URL}"
    if value.startswith("jdbc:postgresql://"):
        return f"jdbc:postgresql://{PLACE}"
    if not (scheme := re.match(r"(?:ecto|postgres(?:ql)?)(\+\w+)?://.", value)):
        return None
    options = re.findall(r"(?<=[?&])(?:sslmode|schema|pgbouncer|connection_limit|pool|charset)=[\w-]+", value)
    query = re.sub(r"sslmode=[\w-]+", "sslmode=disable", "&".join(options))
    with_driver = f"postgresql{scheme[1]}://${{DATABASE_USER}}:${{DATABASE_PASSWORD}}@{PLACE}"
    return (with_driver if scheme[1] else "${DATABASE_URL}") + (f"?{query}" if query else "")


def _part_of(name: str) -> tuple[str, str]:
    """Splits REDIS_PAGES_HOSTNAME into `REDIS_PAGES_` and `HOST`. Other names have an empty part."""
    for part, names in PARTS.items():
        if match := re.fullmatch(rf"(.*?)(?:{names})", name.upper()):
            return match[1], part
    return name, ""
