"""PostgreSQL's extensions, and the libraries that it must load at its start for them."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.components.shared.postgres_settings import Value
from colonnade.model.site import Site

STATISTICS = "pg_stat_statements"
"""Every site has it."""
PRELOAD = "shared_preload_libraries"


def with_preloading(site: Site, settings: Mapping[str, Value]) -> dict[str, Value]:
    """`settings` and what the site's extensions need. Libraries that `settings` names keep their order."""
    lists = [str(value) for name, value in settings.items() if name.lower() == PRELOAD]
    named = [library.strip() for text in lists for library in text.split(",") if library.strip()]
    others = {name: value for name, value in settings.items() if name.lower() != PRELOAD}
    return {PRELOAD: ",".join(dict.fromkeys([*named, STATISTICS])), **others}
