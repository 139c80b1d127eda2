"""An app's data from a dump or from another running database."""

from __future__ import annotations

import os
import shlex
from dataclasses import dataclass, replace
from pathlib import Path
from urllib.parse import SplitResult, parse_qsl, unquote, urlsplit

from colonnade.components.shared.postgres_paths import AS_POSTGRES, SOCKETS
from colonnade.errors import Exit, UserError
from colonnade.remote.connection import Remote
from colonnade.remote.login import unreachable
from colonnade.restore.dump_files import is_compressed, unpacked

# Every dump but a plain one begins with it.
CUSTOM_FORMAT = b"PGDMP"
LOADED = "loaded"
COMMIT = f"\nCOMMIT;\n\\echo {LOADED}\n"
AS_SQL = "--no-owner --no-acl --no-publications --no-subscriptions"
PORTS = {"postgres": 5432, "postgresql": 5432}


@dataclass(frozen=True)
class Source:
    name: str
    """Without a password."""
    path: Path | None = None
    variables: tuple[tuple[str, str], ...] = ()
    """libpq's, for a running database."""
    url: str = ""
    """Of a running database, without its password."""
    parts: str = ""
    """Option of pg_dump, when not everything is wanted."""

    @property
    def head(self) -> bytes:
        """What `with_variables` reads."""
        return "".join(f"{key}={value}\n" for key, value in self.variables).encode() + b"\n"

    def of_schema(self) -> Source:
        """Without any row."""
        return replace(self, parts="--schema-only")

    @property
    def is_plain(self) -> bool:
        """A file with SQL. A truncated one looks complete to its reader."""
        return self.path is not None and not next(unpacked(self.path), b"").startswith(CUSTOM_FORMAT)

    @property
    def command(self) -> str:
        """Prints it as SQL; a file is on standard input."""
        if self.path is None:
            return f"pg_dump {AS_SQL} {self.parts}"
        return "cat" if self.is_plain else f"pg_restore {AS_SQL} -f -"


def source_of(text: str) -> Source:
    """Raises UserError for what is neither a file nor the URL of a PostgreSQL."""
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
    if Path(text).is_file():
        return _file(text, Path(text))
    hint = "a file that pg_dump has written, or postgresql://USER:PASSWORD@HOST/DATABASE"
    raise UserError(text, "there is no such file", hint, exit_code=Exit.USAGE)


def _file(name: str, path: Path) -> Source:
    source = Source(name, path)
    if is_compressed(path) and not source.is_plain:
        # pg_restore may have all it needs, and the data be committed, before the end turns out to be missing.
        problem = "is a compressed dump in the custom format of pg_dump"
        raise UserError(name, problem, "unpack it first, as with gunzip", exit_code=Exit.USAGE)
    return source


def _require_port(url: SplitResult) -> None:
    """A password with `/` in it ends where the port is expected. It is in no message."""
    try:
        _ = url.port
    except ValueError:
        hint = "in a password write / as %2F, : as %3A and @ as %40, or set PGPASSWORD"
        raise UserError(f"{url.scheme}://…", "has no port where one is expected", hint, exit_code=Exit.USAGE) from None


def export_command(app: str) -> str:
    return f"{AS_POSTGRES} pg_dump -h {SOCKETS} -Fc {AS_SQL} --exclude-extension=pg_stat_statements {app}"


def import_script(app: str, source: Source) -> str:
    """For a shell. All or nothing: a failure leaves the database as it was."""
    begin = f"""
BEGIN;
SET client_min_messages = warning;
DROP SCHEMA public CASCADE;
CREATE SCHEMA public AUTHORIZATION "{app}";
SET ROLE "{app}";"""
    # When the source fails midway the commit is missing. For a plain file the operator's computer sends it, at the end.
    print_line = "printf '%s\\n'"
    end = "" if source.is_plain else f" && {print_line} {shlex.quote(COMMIT)}"
    sql = f"{{ {print_line} {shlex.quote(begin)} && {source.command}{end}; }}"
    load = f"env -u PGHOST -u PGPORT -u PGUSER -u PGPASSWORD -u PGDATABASE psql -h {SOCKETS} -d {app}"
    return with_variables(f"{sql} | {load} -qX -v ON_ERROR_STOP=1 -o /dev/null")


def with_variables(command: str) -> str:
    """Reads them from standard input: everybody on the server can read a command line, and one is a password."""
    return f'while IFS= read -r line && [ -n "$line" ]; do export "$line"; done; {command}'


async def import_dump(primary: Remote, app: str, source: Source) -> None:
    """Raises UserError with what PostgreSQL says; then nothing has changed."""
    words = f"{AS_POSTGRES} /bin/sh -c {shlex.quote(import_script(app, source))}"
    if source.path:
        tail = COMMIT.encode() if source.is_plain else b""
        status, output, errors = await primary.feed(words, source.head, unpacked(source.path), lambda size: None, tail)
    else:
        status, output, errors = await primary.run(words, source.head)
    if status < 0:
        problem = "the connection was lost; the import may still end, with all of the data or none"
        raise unreachable(primary.server, problem, "look at the data, then run the command again")
    if output.decode().strip() != LOADED:
        detail = errors.decode(errors="replace")[-2000:]
        hint = "create the dump again: pg_dump -Fc --no-owner --no-acl"
        raise UserError(source.name, "could not be loaded; nothing was changed", hint, detail=detail)
