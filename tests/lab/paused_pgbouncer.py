"""Queries that wait in PgBouncer, on the guestbook's app servers."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from tests.lab.machines import on
from tests.lab.sites import LabSite

APPS = ("app1", "app2")


@contextmanager
def paused(site: LabSite) -> Iterator[None]:
    """PgBouncer pauses by USR1 and resumes by USR2."""
    _signal(site, "USR1")
    try:
        yield
    finally:
        _signal(site, "USR2")


def _signal(site: LabSite, name: str) -> None:
    for app in APPS:
        on(site, app, f"systemctl kill -s {name} --kill-whom=main pgbouncer.service")
