"""Threads and slots follow an app's connections and memory."""

import re

import pytest

from colonnade.components.shared.concurrency import Room, room
from colonnade.spec import load
from tests.golden.running_server import SITE
from tests.sites import design_of, file_of

WSGI = 'wsgi = "shop:app"\nlimit_requests = false\n'
LIMITED = 'wsgi = "shop:app"\ndatabase.pool = "transaction"\n'
SESSIONS = 'wsgi = "shop:app"\ndatabase.connections = 85\n'


def site_with(folder, keys):
    (spec := folder / "colonnade.toml").write_text(f'{SITE}\n[apps.web]\npath = "."\n{keys}')
    return load(spec).site


@pytest.mark.parametrize(
    ("keys", "option"),
    [
        (WSGI, ""),
        (WSGI + 'server = "gunicorn"', "--threads 8"),
        (WSGI + "concurrency = 1", "--blocking-threads 1"),
        (LIMITED, "--blocking-threads 756"),
        (LIMITED + 'memory = "256M"', "--blocking-threads 564"),
        (SESSIONS + 'server = "gunicorn"', "--threads 756"),
        (LIMITED + "concurrency = 6", "--blocking-threads 6"),
        (LIMITED + 'concurrency = 6\nlong_requests = ["/events"]', "--blocking-threads 506"),
        ('asgi = "shop:app"\nlimit_requests = true\nconcurrency = 5', "--backpressure 16000"),
        ('asgi = "shop:app"', "--backpressure 16000"),
    ],
)
def test_the_threads_of_a_worker(tmp_path, keys, option):
    unit = file_of(design_of(site_with(tmp_path, keys)), "a", "/etc/colonnade/apps/web.units/colonnade-web@.service")
    assert "".join(re.findall(r"--(?:\S*threads|backpressure) \d+", unit)) == option


@pytest.mark.parametrize("connections", [85, 150, 300])
@pytest.mark.parametrize("copies", [1, 3])
def test_requests_leave_connections_for_two_generations_of_processes(tmp_path, connections, copies):
    keys = SESSIONS.replace("85", str(connections)) + f'processes.queue = {{ command = "work", count = {copies} }}'
    layout = design_of(site_with(tmp_path, keys)).layout
    used = 3 * (room(layout, layout.site.apps[0]).connections + 2 * copies)
    assert connections - 10 < used < connections


@pytest.mark.parametrize(
    ("keys", "expected"),
    [
        (SESSIONS, Room(512, "threads", 26, 2)),
        (LIMITED + 'memory = "256M"', Room(128, "threads", None, 2)),
        (LIMITED + 'memory = "256M"\nworkers = 4', Room(256, "threads", None, 4)),
        (SESSIONS + "concurrency = 20", Room(40, "concurrency", None, 2)),
        (LIMITED + "concurrency = 1", Room(3, "concurrency", None, 2)),
        ('command = "x"\nlimit_requests = true', Room(32000, "threads", None, 2)),
    ],
)
def test_three_web_servers_share_the_room_of_the_workers(tmp_path, keys, expected):
    layout = design_of(site_with(tmp_path, keys)).layout
    assert room(layout, layout.site.apps[0]) == expected
