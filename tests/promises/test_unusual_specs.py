"""Specs that b61844d accepted and that none of its pages shows."""

from __future__ import annotations

import pytest

from colonnade.errors import UserError
from colonnade.spec import load
from tests.promises.specs import SERVERS, SITE, write_project
from tests.sites import design_of, file_of

APP = {"path": ".", "wsgi": "shop:app"}


@pytest.fixture
def loads(tmp_path):
    return lambda **tables: load(write_project({**SITE, "servers": SERVERS, "apps": {"web": APP}, **tables}, tmp_path))


def warnings(loaded):
    return "\n".join(note.text for note in loaded.notes if note.severity == "warning")


def test_64_workers_share_no_port_with_anything(loads):
    site = loads(apps={"web": {**APP, "workers": 64}, "api": {**APP, "workers": 64, "prefix": "/api"}}).site
    listeners = design_of(site).layout.listeners_on["a"]
    assert sum(listener.component == "app" for listener in listeners) == 2 * 2 * 64
    assert len({(listener.port, listener.protocol) for listener in listeners}) == len(listeners)


@pytest.mark.parametrize(("limit", "given", "warning"), [("1mb", "8mb", "too little"), ("0mb", "0mb", "no limit")])
def test_an_unwise_limit_of_the_cache_is_a_warning(loads, limit, given, warning):
    loaded = loads(cache={"max_memory": limit})
    assert warning in warnings(loaded)
    assert f"maxmemory {given}\n" in file_of(design_of(loaded.site), "a", "/etc/colonnade/valkey/apps/web/live.conf")


def test_an_app_called_default_is_valkeys_default_user_with_a_password(loads):
    """Valkey does not start with two lines for one user."""
    acl = file_of(design_of(loads(apps={"default": APP}).site), "a", "/etc/colonnade/valkey/apps/default/users.acl")
    (line,) = (line for line in acl.splitlines() if line.startswith("user default "))
    assert line.startswith("user default on #")


def test_an_app_can_be_called_uploads(loads):
    assert "uploaded files" in warnings(loads(apps={"uploads": APP}))


def test_an_app_called_uploads_rules_out_uploaded_files(loads):
    """Its process `web` and the mount of the app `web` would both be colonnade-uploads-web."""
    with pytest.raises(UserError, match="names that the units of uploaded files need"):
        loads(apps={"uploads": APP, "web": {**APP, "prefix": "/web", "uploads": "media"}})
