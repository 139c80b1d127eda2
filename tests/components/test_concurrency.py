"""Threads and slots follow an app's connections and memory."""

import re

import pytest

from colonnade.components.app.recommended_keys import missing_keys
from colonnade.components.shared.concurrency import concurrency, request_slots
from colonnade.spec import load
from tests.golden.running_server import SITE
from tests.sites import design_of, file_of

WSGI = 'wsgi = "shop:app"\n'
LIMITED = WSGI + "limit_requests = true\n"
SESSIONS = LIMITED + 'database = { pool = "session", connections = 85 }\n'


def site_with(folder, keys):
    (spec := folder / "colonnade.toml").write_text(f'{SITE}\n[apps.web]\npath = "."\n{keys}')
    return load(spec).site


@pytest.mark.parametrize(
    ("keys", "option"),
    [
        (WSGI, ""),
        (WSGI + 'server = "gunicorn"', "--threads 8"),
        (WSGI + "concurrency = 1", "--blocking-threads 1"),
        (LIMITED, "--blocking-threads 32"),
        (LIMITED + 'memory = "256M"', "--blocking-threads 16"),
        (SESSIONS, "--blocking-threads 6"),
        (SESSIONS + 'server = "gunicorn"', "--threads 6"),
        (SESSIONS + 'processes.queue = { command = "work", count = 2 }', "--blocking-threads 5"),
        (SESSIONS + "workers = 16", "--blocking-threads 4"),
        (SESSIONS + 'long_requests = ["/events"]', "--blocking-threads 506"),
        ('asgi = "shop:app"\nlimit_requests = true\nconcurrency = 5', ""),
    ],
)
def test_the_threads_of_a_worker(tmp_path, keys, option):
    unit = file_of(design_of(site_with(tmp_path, keys)), "a", "/etc/colonnade/apps/web.units/colonnade-web@.service")
    assert "".join(re.findall(r"--\S*threads \d+", unit)) == option


@pytest.mark.parametrize("connections", [85, 150, 300])
@pytest.mark.parametrize("copies", [1, 3])
def test_the_old_and_the_new_generation_of_all_servers_fit_the_connections(tmp_path, connections, copies):
    keys = SESSIONS.replace("85", str(connections)) + f'processes.queue = {{ command = "work", count = {copies} }}'
    layout = design_of(site_with(tmp_path, keys)).layout
    app = layout.site.apps[0]
    of_one_generation = 3 * (app.workers * concurrency(layout, app) + copies)
    assert 2 * of_one_generation < connections


@pytest.mark.parametrize(
    ("keys", "slots"), [(SESSIONS, 12), (LIMITED + "concurrency = 1", 4), ('command = "x"\nlimit_requests = true', 200)]
)
def test_three_web_servers_share_the_slots_of_six_workers(tmp_path, keys, slots):
    layout = design_of(site_with(tmp_path, keys)).layout
    assert request_slots(layout, layout.site.apps[0]) == slots


@pytest.mark.parametrize(("keys", "count"), [(WSGI, 1), (LIMITED, 0), (WSGI + "limit_requests = false", 0)])
def test_doctor_recommends_the_limit_until_the_spec_decides(tmp_path, keys, count):
    hints = [problem.hint for problem in missing_keys(site_with(tmp_path, keys))]
    assert hints.count("add limit_requests = true to [apps.web], then colonnade apply") == count
