"""`plan` names each break of the changelog before the upgrade, and only to the sites that it can concern."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace

import pytest

from colonnade.apply.older_sites.breaks import BACKUPS, LOGS, TAKEOVER, upgrade_warnings
from colonnade.design.older_defaults import with_older_apps
from colonnade.spec import load
from colonnade.version import VERSION
from tests.operations.standby.pairs import write_pair
from tests.promises.specs import SERVERS, SITE, write_project
from tests.sites import FACTS

APP = {"path": ".", "wsgi": "shop:app"}


@pytest.fixture
def site_with(tmp_path):
    return lambda **apps: load(write_project({**SITE, "servers": SERVERS, "apps": apps}, tmp_path)).site


def warnings(site, *versions, older=None, inherited=()):
    """Each version has applied one server. 0.1.0 and 0.2.0 left no record, and 0.3.0 called itself 0.1.0."""
    records = ({"last_apply": {"colonnade": version}} if version else {} for version in versions)
    actual = {str(n): SimpleNamespace(manifest={"units": {"etcd": {}}, **own}) for n, own in enumerate(records)}
    actual["new"] = SimpleNamespace(manifest={"units": {}})
    marked = with_older_apps(site, {"a": replace(FACTS, older_apps=older or {})})
    return list(upgrade_warnings(marked, actual, inherited))


@pytest.mark.parametrize("versions", [[None], ["0.1.0"], [VERSION, "0.1.0"]])
def test_an_older_site_hears_of_each_break(site_with, versions):
    site = site_with(web={**APP, "processes": {"queue": "x", "added": "y"}}, api={**APP, "prefix": "/api"})
    defaults, *others, accel, pull = warnings(site, *versions, older={"web": ["queue"]}, inherited=["MAIL"])
    assert 'TMPDIR = "/var/tmp"' in defaults
    assert "overlap = false if a process (queue)" in defaults and "settle = 0 if a process (queue)" in defaults
    assert others == [LOGS, BACKUPS]
    assert accel.startswith("on shop.example.com, an app's X-Accel-Redirect") and "MAIL" in pull


def test_a_spec_that_states_the_keys_keeps_no_default(site_with):
    queue = {"command": "x", "overlap": True, "settle": 10}
    site = site_with(web={**APP, "tmp_size": "1G", "processes": {"queue": queue}})
    assert warnings(site, "0.1.0", older={"web": ["queue"]}) == [LOGS, BACKUPS]


@pytest.mark.parametrize("versions", [[], [VERSION]])
def test_new_and_upgraded_sites_hear_nothing(site_with, versions):
    assert warnings(site_with(web=APP), *versions, older={"web": []}, inherited=["MAIL"]) == []


def test_a_site_with_a_standby_hears_what_differs_at_a_takeover(tmp_path):
    site = load(write_pair(tmp_path)).site
    assert warnings(site, "0.4.0.dev0") == [TAKEOVER]
    assert warnings(site, VERSION) == []
    (defaults,) = warnings(site, VERSION, older={"web": []})
    assert "For a standby" in defaults
