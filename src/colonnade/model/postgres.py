"""PostgreSQL's major version: a fact of a site, which every server records. `Layout.postgres` has it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from colonnade.errors import UserError
from colonnade.version import VERSION

RECORD = "/etc/colonnade/postgresql-version"
SERVER_PACKAGE = "postgresql-{version}"


@dataclass(frozen=True, slots=True)
class Postgres:
    """One major version, and where Debian puts it."""

    version: str

    @property
    def data(self) -> str:
        """Returns the path of PostgreSQL's data folder."""
        return f"/var/lib/postgresql/{self.version}/colonnade"

    @property
    def bin(self) -> str:
        """Returns the folder of PostgreSQL's programs."""
        return f"/usr/lib/postgresql/{self.version}/bin"

    def package(self, pattern: str = SERVER_PACKAGE) -> str:
        """Return the name of the server's package, or of an extension's."""
        return pattern.format(version=self.version)


DEFAULT = Postgres("17")
"""The version of a site without a record. To change it, a migration must first record 17 where the record lacks."""
SUPPORTED = (DEFAULT,)


def recorded_postgres(records: Iterable[str]) -> Postgres:
    """Return the version that a site's servers record. A new server has no record, and gets that of the others."""
    return next((Postgres(version) for version in records if version), DEFAULT)


def require_supported(records: Mapping[str, str]) -> None:
    """Raise UserError if a server records a version that this release cannot run."""
    for server, version in records.items():
        if version and Postgres(version) not in SUPPORTED:
            supported = " and ".join(postgres.version for postgres in SUPPORTED)
            problem = f"the site has PostgreSQL {version}, and colonnade {VERSION} runs only {supported}"
            hint = f"upgrade colonnade; the version is recorded in {RECORD}"
            raise UserError(server, f"{problem}; nothing was changed", hint)
