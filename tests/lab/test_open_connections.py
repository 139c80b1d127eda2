"""WebSockets, server-sent events and long polls through the whole path, on real machines."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from time import monotonic
from typing import Any

import pytest

from colonnade.components.local_proxy.api import SOCKET
from colonnade.onhost.lib.unit_names import ending_unit
from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.releases import rewritten
from tests.lab.sites import LabSite, renamed
from tests.lab.stranger import Stranger, stranger
from tests.lab.visits import visits
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
HERE = Path(__file__).parent
HOLDER = HERE / "open_connections.py"
WEB, OTHER = "streams.example.com", "other.example.com"


@pytest.fixture(scope="module")
def streams(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    folder = tmp_path_factory.mktemp("site") / "streams"
    shutil.copytree(HERE / "streams", folder, ignore=shutil.ignore_patterns(".colonnade", "__pycache__"))
    renamed(folder / "colonnade.toml")
    with standing(LabSite(folder / "colonnade.toml")) as site:
        yield site


def holder(site: LabSite, *words: str) -> tuple[str, ...]:
    kind, url, count, seconds = words
    return (sys.executable, str(HOLDER), kind, url, site.network.vip(0), str(site.ca), count, seconds)


def held(site: LabSite, client: Stranger, *words: str) -> dict[str, Any]:
    """What the last line of the holder says."""
    last: dict[str, Any] = json.loads(client.run(*holder(site, *words)).stdout.splitlines()[-1])
    return last


@contextmanager
def holding(site: LabSite, client: Stranger, *words: str, seconds: str = "200") -> Iterator[list[dict[str, Any]]]:
    """All are open inside; afterwards the list has what the holder said until all of them had ended."""
    said: list[dict[str, Any]] = []
    with client.running(*holder(site, *words, seconds)) as process:
        assert process.stdout
        said.append(json.loads(process.stdout.readline()))
        assert said[0]["open"] == int(words[2])
        yield said
        said += [json.loads(line) for line in process.stdout]


def changed(site: LabSite, text: str) -> None:
    (site.spec.parent / "messages/changed.py").write_text(f"# {text}\n")


@pytest.mark.parametrize("host", [WEB, OTHER])
def test_a_websocket_passes(streams: LabSite, host: str) -> None:
    with stranger(streams) as client:
        last = held(streams, client, "socket", f"https://{host}/socket", "3", "8")
    # Longer than the 5 s that the application may take to answer.
    assert (last["open"], last["ends"]) == (3, {})


def test_events_arrive_at_once_and_may_be_far_apart(streams: LabSite) -> None:
    address = streams.addresses[0].removeprefix("https://").strip("/")
    where = ["--resolve", f"{OTHER}:443:{address}", "--cacert", str(streams.ca)]
    words = ["curl", "-sN", *where, "-H", "Accept: text/event-stream", f"https://{OTHER}/quiet?seconds=35"]
    began = monotonic()
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        seen = {line.strip(): monotonic() - began for line in process.stdout if line.strip()}
    # A buffer on the way would deliver both together.
    assert seen["data: first"] < 30 < 35 < seen["data: second"]


def test_each_application_has_a_timeout_of_its_own(streams: LabSite) -> None:
    assert asked(streams, OTHER, "/poll?seconds=8")[0] == 504
    assert asked(streams, WEB, "/poll?seconds=8")[::2] == (200, "news\n")


def test_five_hundred_people_behind_one_address_hold_a_stream_each(streams: LabSite) -> None:
    with stranger(streams) as client:
        last = held(streams, client, "events", f"https://{WEB}/events", "500", "12")
        assert (last["open"], last["ends"]) == (500, {})


def test_silent_connections_of_one_address_are_few(streams: LabSite) -> None:
    with stranger(streams) as client, stranger(streams, 1) as visitor:
        with client.flooding(streams.network.vip(0), 443, 1500) as flood:
            assert flood.stdout
            opened = [int(flood.stdout.readline()) for _ in range(4)]
            assert visitor.curl(streams, f"https://{WEB}/").returncode == 0
        assert 100 < opened[-1] <= 210


@pytest.mark.parametrize(
    ("app", "host", "drain", "end"), [("web", WEB, 60, "code 1006"), ("other", OTHER, 10, "code 1012")]
)
def test_a_deploy_lets_open_connections_end_gently(streams: LabSite, app: str, host: str, drain: int, end: str) -> None:
    changed(streams, app)
    before = asked(streams, host, "/")[2]
    with stranger(streams) as client, holding(streams, client, "socket", f"https://{host}/socket", "100") as said:
        streams.run("deploy", "-e", "lab", "--app", app)
        deployed = monotonic()
        assert asked(streams, host, "/")[2] != before
    last = said[-1]
    assert last["ends"] == {end: 100}
    # The last worker was replaced shortly before the deploy ended, and had `drain` seconds from then on.
    assert deployed + drain / 4 < max(last["times"]) < deployed + drain + 30
    # Without the spread, all of a server's would end in one moment.
    assert len({round(time, 1) for time in last["times"]}) > 10


def test_a_rollback_returns_at_once_and_lets_streams_end_behind_it(streams: LabSite) -> None:
    changed(streams, "rolled back")
    streams.run("deploy", "-e", "lab", "--app", "web")
    with stranger(streams) as client, holding(streams, client, "events", f"https://{WEB}/events", "50") as said:
        streams.run("rollback", "-e", "lab", "--app", "web")
        returned = monotonic()
    assert max(said[-1]["times"]) > returned
    assert said[-1]["open"] == 0


def test_an_app_finds_what_collect_has_made_on_every_server(streams: LabSite) -> None:
    pages = {asked(streams, OTHER, "/manifest")[2] for _ in range(8)}
    (page,) = pages
    made = json.loads(page)
    assert made == {"user": "app-other", "python": "3.13", "secret": "c011ec70" * 8, "database": False}
    assert asked(streams, OTHER, "/static/manifest.json")[2] == page


def test_a_collect_that_writes_elsewhere_says_where_it_may(streams: LabSite) -> None:
    live = asked(streams, OTHER, "/")[2]
    text = streams.spec.read_text().replace('"python -m messages.collect"', '"touch ../made.txt"')
    with rewritten(streams.spec, text):
        done = streams.run("deploy", "-e", "lab", "--app", "other", check=False)
    assert done.returncode == 1
    assert "apps.other.collect: failed on a: touch ../made.txt" in done.stderr
    assert "it may write only to the app's folder and to /tmp" in done.stderr
    assert asked(streams, OTHER, "/")[2] == live


def test_an_app_changes_from_asgi_to_a_command_and_back(streams: LabSite) -> None:
    before = streams.spec.read_text()
    asgi = 'asgi = "messages.main:app"\nserver = "uvicorn"'
    command = 'command = "python -m uvicorn messages.main:app --host 0.0.0.0 --port $PORT"'
    assert asgi in before
    with visits(streams, OTHER, "/") as statuses:
        for text in (before.replace(asgi, command), before):
            streams.spec.write_text(text)
            streams.run("apply", "-e", "lab", "--yes")
            status = streams.answered_status()
            assert status["verdict"] == "serving", status["reasons"]
            streams.run("deploy", "-e", "lab", "--app", "other")
            # The release before it has another runtime.
            refused = streams.run("rollback", "-e", "lab", "--app", "other", check=False)
            assert (refused.returncode, "nothing was changed" in refused.stderr) == (1, True)
            streams.run("apply", "-e", "lab", "--yes")
    assert set(statuses) == {200}


def test_a_drained_server_has_no_connections_left(streams: LabSite) -> None:
    words = ("socket", f"https://{OTHER}/socket", "40")
    # b goes: a is the only web server. If b holds the address, it gives it to a for good, which ends its connections.
    streams.await_verdict()
    streams.run("drain", "b", "-e", "lab")
    streams.run("undrain", "b", "-e", "lab")
    closing = ending_unit("*", None)
    assert not on(streams, "b", f"systemctl list-units --no-legend --state=active '{closing}'")
    streams.await_verdict()
    # The drain has restarted its worker.
    stats = f"echo show stat -1 4 -1 | socat stdio {SOCKET} | grep ^app-other,"
    until(lambda: on(streams, "a", stats).count(",UP,") == 2, "the workers of both servers should be in rotation")
    with stranger(streams) as client, holding(streams, client, *words, seconds="60") as said:
        streams.run("drain", "b", "-e", "lab")
        streams.run("undrain", "b", "-e", "lab")
    # Those of b ended, which were about half of them.
    assert set(said[-1]["ends"]) == {"code 1012"}
    assert 15 <= 40 - said[-1]["open"] <= 25


def test_a_drain_waits_for_requests_in_flight(streams: LabSite) -> None:
    def in_flight() -> int:
        rows = on(streams, "a", f"echo show stat -1 4 -1 | socat stdio {SOCKET} | grep ^app-web,b-")
        return sum(int(row.split(",")[4]) for row in rows.splitlines())

    def poll_reaches_b() -> bool:
        polls.append(pool.submit(asked, streams, WEB, "/poll?seconds=15"))
        return in_flight() > 0

    streams.await_verdict()
    polls: list[Future[Any]] = []
    with ThreadPoolExecutor(100) as pool:
        until(poll_reaches_b, "b should get a request")
        streams.run("drain", "b", "-e", "lab")
        left = in_flight()
        streams.run("undrain", "b", "-e", "lab")
    assert left == 0
    assert {poll.result()[0] for poll in polls} == {200}
