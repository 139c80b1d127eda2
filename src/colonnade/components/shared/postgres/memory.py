"""How PostgreSQL divides its part of a server's memory. Starting points of the PostgreSQL manual and wiki."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

from colonnade.components.shared.postgres.connections import database_connections
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.postgres.settings import MEMORY, settings
from colonnade.components.shared.sizing import MB, Derived, database_memory
from colonnade.model.layout import Layout
from colonnade.model.site import Server, Site
from colonnade.onhost.lib.sizes import format_size

BACKEND = 2 * MB
"""What a connection takes before it sorts anything."""
BUSY = 4
"""One connection in so many is counted with its work_mem: most are idle, or read a few rows by an index."""
AUTOVACUUM_WORKERS = 3


def memory_parameters(layout: Layout, server: Server) -> dict[str, Derived]:
    """Derives PostgreSQL's memory parameters from the server's size, in whole MB, without the spec's settings."""
    memory, connections = database_memory(layout, server).value // MB, database_connections(layout)
    part = f"PostgreSQL's {format_size(memory * MB, 'MB')}"
    return {
        "shared_buffers": Derived(max(128, memory // 4), f"1/4 of {part}, at least 128 MB"),
        "effective_cache_size": Derived(memory * 3 // 4, f"3/4 of {part}; an estimate that takes no memory"),
        "work_mem": Derived(
            max(4, memory // 4 // connections), f"1/4 of {part} over {connections} connections, at least 4 MB"
        ),
        "maintenance_work_mem": Derived(min(2048, max(32, memory // 16)), f"1/16 of {part}, 32 MB to 2 GB"),
        "autovacuum_work_mem": Derived(min(2048, max(16, memory // 48)), f"1/48 of {part}, 16 MB to 2 GB"),
    }


def memory_settings(layout: Layout, server: Server) -> dict[str, str]:
    """Returns the memory settings for PostgreSQL's configuration, without those that the spec decides."""
    stated = stated_settings(layout.site)
    # Autovacuum takes maintenance_work_mem unless it has a value of its own.
    decided = {*stated, *(["autovacuum_work_mem"] if "maintenance_work_mem" in stated else [])}
    return {name: f"{mb.value}MB" for name, mb in memory_parameters(layout, server).items() if name not in decided}


def stated_settings(site: Site) -> dict[str, str]:
    """Returns the spec's PostgreSQL settings as text, by name in lower case."""
    return {name.lower(): str(value) for name, value in site.option(PatroniOptions).settings.items()}


def expected_use(layout: Layout, server: Server) -> int:
    """Estimates the bytes of memory that PostgreSQL uses under full load, with the spec's settings."""
    size = partial(_size, memory_settings(layout, server) | stated_settings(layout.site))
    connections, maintenance = database_connections(layout), size("maintenance_work_mem")
    vacuums = (size("autovacuum_max_workers") or AUTOVACUUM_WORKERS) * (size("autovacuum_work_mem") or maintenance)
    sessions = connections * BACKEND + connections // BUSY * size("work_mem")
    return size("shared_buffers") + sessions + maintenance + vacuums


def buffer_memory(layout: Layout, server: Server) -> int:
    """Returns the bytes of `shared_buffers`, with the spec's settings."""
    return _size(memory_settings(layout, server) | stated_settings(layout.site), "shared_buffers")


def _size(values: Mapping[str, str], name: str) -> int:
    """Returns a setting as a number, and a size in bytes. A setting that is missing or turned off gives 0."""
    setting = settings()[name]
    return max(0, int(setting.number(values.get(name, 0)) or 0)) * _bytes_per_unit(setting.unit)


def _bytes_per_unit(unit: str) -> int:
    return 8 * MEMORY["kB"] if unit == "8kB" else MEMORY.get(unit, 1)
