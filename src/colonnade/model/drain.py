"""How work is kept away from a server, offered by the component that would send it there."""

from __future__ import annotations

from dataclasses import dataclass

HOLD_SECONDS = 180
"""For which the workers of a candidate stay drained: three times their own lease. docs/design/releases.md"""
STEP = "drain_step"
"""A shell function that runs onhost/steps/drains.py. A Drain's `drain` and `undrain` may call it."""


@dataclass(frozen=True, slots=True)
class Drain:
    """Four shell commands that run on `run_on` as root. A server stays drained when the daemon there reloads,
    restarts or boots; `drain` and `undrain` may be run at any time and more than once.
    """

    component: str
    """Gets no new work on `server`: app, nginx, haproxy, patroni."""
    server: str
    run_on: str
    """Where the work would come from."""
    drain: str
    undrain: str
    is_idle: str
    """Succeeds when nothing is in flight from there any more."""
    is_drained: str
    keeps_idle_connections: bool = False
    """Idle connections count as work in flight: minutes may pass until it is empty."""
    app: str = ""
    """The application whose workers it is, where a server may be kept free of one and not of another."""
