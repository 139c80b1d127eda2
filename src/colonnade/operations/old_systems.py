"""Finds a Debian or a PostgreSQL whose support ends within a year. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import date

from colonnade.model.finding import Finding
from colonnade.model.layout import Layout
from colonnade.model.postgres import DEFAULT

NOTICE = 365
"""Days."""
DEBIAN_ENDS = {"13": date(2028, 8, 9)}
"""The end of the security team's support. A release gets its day when it appears."""
DEFAULT_ENDS = 2029
"""The year for PostgreSQL 17. A major version appears each autumn, and is supported until November five years later."""


def find_old_systems(layout: Layout, today: date) -> Iterator[Finding]:
    """Yields a warning for the site's PostgreSQL, and for each Debian of its servers."""
    site, version = layout.site, layout.postgres.version
    ends = {f"PostgreSQL {version}": date(DEFAULT_ENDS + int(version) - int(DEFAULT.version), 11, 8)}
    debians = {layout.size(server).debian for server in site.servers}
    ends |= {f"Debian {debian}": DEBIAN_ENDS[debian] for debian in sorted(debians & DEBIAN_ENDS.keys())}
    for system, end in ends.items():
        if (end - today).days <= NOTICE:
            problem = f"the regular support of {system} {'ends' if end >= today else 'has ended'} in {end:%Y-%m}"
            yield Finding("warning", site.name, problem, "move the site to the next Debian: docs/next-debian.md")
