"""A spec of 0.5.0 gets none of the limits that later releases have added, unless it asks for them."""

import json

from colonnade.components.app.process_index import has_watched_process
from colonnade.components.app.worker_watch import app_settings
from colonnade.components.shared.concurrency import worker_threads
from colonnade.model.resources import File
from colonnade.spec import load
from tests.promises.releases import record_path
from tests.promises.specs import SERVERS, SITE, write_project
from tests.sites import design_of

APP = {"path": ".", "wsgi": "shop:app", "database": {"pool": "session"}, "processes": {"queue": "work"}}
NEW_KEYS = {"limit_requests": True, "watch": 30, "restart_after_failover": True}


def limits_of(keys, folder):
    """Returns for each limit whether an app with these keys gets it."""
    site = load(write_project({**SITE, "servers": SERVERS, "apps": {"web": keys}}, folder)).site
    design, app, server = design_of(site), site.apps[0], site.servers[0]
    files = "\n".join(f"{file.path}\n{file.content}" for _, file in design.servers[server.name].all(File))
    return {
        "requests": "lua.wait_for_slot" in files,
        "queries": "colonnade-overdue-query-watch" in files,
        "threads": bool(worker_threads(design.layout, app)),
        "overdue requests": bool(app_settings(design.layout, server, app)["most_overdue"]),
        "restarts of processes": '"restart_after_failover"' in files,
        "watch": bool(app.watch),
    }


def test_only_the_new_keys_bring_the_limits(tmp_path):
    unasked, asked = limits_of(APP, tmp_path / "older"), limits_of(APP | NEW_KEYS, tmp_path / "newer")
    assert not any(unasked.values()), unasked
    assert all(asked.values()), asked


def test_no_documented_spec_of_0_5_implies_a_new_key(tmp_path):
    specs = json.loads(record_path("f36b3d1").read_text())["specs"]
    assert specs
    for name, spec in specs.items():
        for app in load(write_project(spec, tmp_path / name)).site.apps:
            assert not (app.limit_requests or app.concurrency or app.watch or has_watched_process(app)), name
