"""The limits that the kernel enforces on a server. See docs/design/kernel.md.

They follow the whole machine, and not the `memory` of a server in the spec: that key has never killed a process.
"""

from __future__ import annotations

from colonnade.components.shared.postgres.memory import buffer_memory
from colonnade.components.shared.sizing import Derived, daemon_memory, machine_memory
from colonnade.model.layout import Layout
from colonnade.model.site import Server
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.lib.slices import OOM_SCORE

WHOLE = 1000
"""Shares of the memory are in thousandths, as the kernel's scores are."""
BACKGROUND_SHARE = 500
MEMORY_PER_CONNECTION = 8 << 10
"""A tracked connection takes about 320 bytes, so a full table takes 4 % of the memory."""
LEAST_CONNECTIONS, MOST_CONNECTIONS = 1 << 16, 1 << 21


def apps_share(layout: Layout, server: Server) -> Derived:
    """Returns the thousandths of the memory that all apps together may take.

    Buffers and the cache are not subtracted: a small database leaves them empty, and apps may be using that memory.
    """
    daemons = daemon_memory(server)
    share = WHOLE - WHOLE * daemons // machine_memory(layout, server)
    return Derived(max(WHOLE // 4, share), f"all but the {format_size(daemons, 'MB')} of the daemons")


def query_oom_score(layout: Layout, server: Server) -> int:
    """Returns the score of PostgreSQL's child processes, which is that of apps less the shared buffers.

    The kernel counts the buffers in the size of each process that has used them, although a kill frees none.
    """
    return max(0, OOM_SCORE - WHOLE * buffer_memory(layout, server) // machine_memory(layout, server))


def tracked_connections(layout: Layout, server: Server) -> Derived:
    """Returns the size of the firewall's table of connections."""
    entries = machine_memory(layout, server) // MEMORY_PER_CONNECTION
    reason = f"one for each 8 kB of memory, {LEAST_CONNECTIONS:,} to {MOST_CONNECTIONS:,}"
    return Derived(min(MOST_CONNECTIONS, max(LEAST_CONNECTIONS, entries)), reason)
