"""PostgreSQL's major version: a fact of a site, which every server records. `Layout.postgres` has it."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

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
"""The version of Debian 13. A site has this version unless one of its servers reports another."""


def first_postgres(versions: Iterable[str]) -> Postgres:
    """Return the first version that is known. A server's record is empty until its first apply."""
    return next((Postgres(version) for version in versions if version), DEFAULT)
