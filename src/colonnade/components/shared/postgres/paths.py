"""Where Debian's PostgreSQL is on a database server, whatever its version. `Layout.postgres` has the other paths."""

from __future__ import annotations

SOCKETS = "/var/run/postgresql"
SOCKET = f"{SOCKETS}/.s.PGSQL.5432"
AS_POSTGRES = "setpriv --reuid=postgres --regid=postgres --init-groups"
"""Before a command that root runs as its user."""
IMPORT_DATABASE = "colonnade-import"
"""`db import` loads a dump there, as the app's own user. No app can have this name."""
CORRUPTION = "/etc/colonnade/patroni/corruption"
"""The program that records which members have bad pages: docs/design/healing.md."""
