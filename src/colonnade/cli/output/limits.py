"""What `explain --limits` prints."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from colonnade.design.limits import Row, limits, memory_rows
from colonnade.model.layout import Layout
from colonnade.model.site import Server
from colonnade.onhost.lib.sizes import format_size


def as_text(layout: Layout, servers: Iterable[Server]) -> str:
    """Formats the limits of the servers. Servers with the same limits are shown once."""
    names: dict[str, list[str]] = {}
    for server in servers:
        names.setdefault("\n".join(_lines(layout, server)), []).append(server.name)
    return "\n\n".join(f"{', '.join(same)}: {text}" for text, same in names.items())


def _lines(layout: Layout, server: Server) -> Iterator[str]:
    """Yields the server's size, its derived limits, and its memory under full load."""
    size = layout.size(server)
    guess = "" if server.name in layout.facts else " (assumed: `colonnade plan` measures it)"
    yield f"{format_size(size.memory, 'MB')} and {size.cpus} cores{guess}; {', '.join(sorted(server.roles))}"
    yield from map(_line, limits(layout, server))
    yield "  memory under full load:"
    yield from (_line(row._replace(name=f"  {row.name}")) for row in memory_rows(layout, server))


def _line(row: Row) -> str:
    """Formats a limit as a line: its name, value and reason."""
    return f"  {row.name:<26} {row.value:>10}  {row.reason}"
