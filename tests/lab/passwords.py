"""The passwords of a running site, and their rotation."""

from __future__ import annotations

from pathlib import Path

from colonnade.model.site import Role
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic


def url(site: LabSite) -> str:
    """The DATABASE_URL that the app gets."""
    return on(site, app_server(site), '. /etc/colonnade/apps/web.env; echo "$DATABASE_URL"').strip()


def login(site: LabSite, url: str) -> str:
    """The user who is logged in with it, or `refused`."""
    return on(site, app_server(site), f"psql -AtXc 'SELECT session_user' '{url}' || echo refused").strip()


def app_server(site: LabSite) -> str:
    return site.session.site.with_role(Role.APP)[0].name


def file_of(site: LabSite) -> Path:
    return site.session.loaded.secrets_path


def rotate(site: LabSite, *words: str) -> None:
    """Under load, without a failure."""
    with traffic(site) as running:
        site.run("secrets", "rotate", *words, "-e", "lab", "--yes", timeout=1000)
    assert running.seen.failures == []
