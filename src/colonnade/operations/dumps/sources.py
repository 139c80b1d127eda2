"""Describes the source of an import: a dump, or another running database."""

from __future__ import annotations

import os
from dataclasses import dataclass, replace
from pathlib import Path
from urllib.parse import SplitResult, parse_qsl, unquote, urlsplit

from colonnade.components.shared.postgres.extensions import STATISTICS
from colonnade.components.shared.postgres.paths import AS_POSTGRES, SOCKETS
from colonnade.errors import Exit, UserError
from colonnade.operations.dumps.dump_files import CONTENTS, kind_of

AS_SQL = "--no-owner --no-publications --no-subscriptions"
PORTS = {"postgres": 5432, "postgresql": 5432}


@dataclass(frozen=True)
class Source:
    name: str
    """What messages call the source. It has no password."""
    path: Path | None = None
    variables: tuple[tuple[str, str], ...] = ()
    """The variables with which libpq reaches a running database."""
    url: str = ""
    """The URL of a running database, without its password."""
    parts: str = ""
    """The option of pg_dump that chooses a part, such as `--schema-only`."""

    @property
    def head(self) -> bytes:
        """Return the variables as `with_variables` reads them."""
        return "".join(f"{key}={value}\n" for key, value in self.variables).encode() + b"\n"

    def of_schema(self) -> Source:
        """Return the same source without any row."""
        return replace(self, parts="--schema-only")

    @property
    def kind(self) -> str:
        """Return the name that read-dump.sh has for the source's format."""
        return kind_of(self.path) if self.path else "url"


def source_of(text: str) -> Source:
    """Return the source that the operator names.

    Raises UserError for what is neither a file nor the URL of a PostgreSQL.
    """
    url = urlsplit(text)
    if url.scheme in PORTS and url.hostname:
        _require_port(url)
        options = {f"PG{key.upper()}": value for key, value in parse_qsl(url.query) if key.startswith("ssl")}
        parameters = {
            "PGHOST": url.hostname,
            "PGPORT": str(url.port or PORTS[url.scheme]),
            "PGUSER": unquote(url.username or ""),
            "PGPASSWORD": unquote(url.password or "") or os.environ.get("PGPASSWORD", ""),
            "PGDATABASE": unquote(url.path.lstrip("/")),
            **options,
        }
        variables = tuple((key, value) for key, value in parameters.items() if value)
        port, user = f":{url.port}" if url.port else "", f"{url.username}@" if url.username else ""
        host = f"[{url.hostname}]" if ":" in url.hostname else url.hostname
        plain = url._replace(netloc=f"{user}{host}{port}").geturl()
        return Source(f"{url.hostname}{url.path}", variables=variables, url=plain)
    if Path(text).is_file() or (Path(text) / CONTENTS).is_file():
        return Source(text, Path(text))
    if Path(text).is_dir():
        raise UserError(text, f"has no {CONTENTS}", "a folder that pg_dump -Fd has written", exit_code=Exit.USAGE)
    hint = "a file that pg_dump has written, or postgresql://USER:PASSWORD@HOST/DATABASE"
    raise UserError(text, "there is no such file", hint, exit_code=Exit.USAGE)


def _require_port(url: SplitResult) -> None:
    """Raise UserError if the URL's port is no number, as when the password has a `/`.

    The error does not show the password.
    """
    try:
        _ = url.port
    except ValueError:
        hint = "in a password write / as %2F, : as %3A and @ as %40, or set PGPASSWORD"
        raise UserError(f"{url.scheme}://…", "has no port where one is expected", hint, exit_code=Exit.USAGE) from None


def export_command(app: str, sockets: str = SOCKETS) -> str:
    return f"{AS_POSTGRES} pg_dump -h {sockets} -Fc {AS_SQL} --exclude-extension={STATISTICS} {app}"


def with_variables(command: str) -> str:
    """Reads them from standard input: everybody on the server can read a command line, and one is a password."""
    return f'while IFS= read -r line && [ -n "$line" ]; do export "$line"; done; {command}'
