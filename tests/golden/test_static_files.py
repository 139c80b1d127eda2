"""Static files of several releases, through the real HAProxys and nginx."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote

import pytest

from tests.golden.running_server import RunningServer, running
from tests.golden.test_accepted import root  # noqa: F401

pytestmark = pytest.mark.lab

APP = 'path = ".", command = "serve", workers = 1, static = "."'
SPEC = f"""
apps.web = {{ {APP}, static_url = "/_next/static/", static_immutable = true }}
apps.vite = {{ {APP}, prefix = "/vite", static_immutable = true }}
apps.mixed = {{ {APP}, prefix = "/mixed", static_url = "/mixed/assets/" }}
apps.older = {{ {APP}, prefix = "/older", static_url = "/older/assets/" }}
apps.bare = {{ path = ".", command = "serve", workers = 1, prefix = "/bare" }}
"""
FILES = {"current": "1rmq-uu35d-ci.js", "next": "index-DiwrgTda.css", "last": "Bk_Z3x9a.js", "kept-4": "logo.svg"}
YEAR, ASK_EACH_TIME = "public, max-age=31536000, immutable", "no-cache"
# The release, the folder in the URL, the name in the static layer, and the lifetime.
BUNDLED = (
    ("current", "", "_next/static/chunks/[id].js", YEAR),
    ("next", "", "_nuxt/b.css", YEAR),
    ("next", "_app/immutable/nodes/", "0.Bk_Z3x9a.js", YEAR),
    ("last", "static/js/", "787.5f2c8e01.chunk.js", YEAR),
    ("last", "", "main.5f2c8e01.js", YEAR),
    ("kept-4", "assets/", "Cart-DiwrgTda.js", ASK_EACH_TIME),
    ("kept-4", "", "assets/index-dqwrgtda.js", ASK_EACH_TIME),
)


@pytest.fixture(scope="module")
def server(root: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[RunningServer]:  # noqa: F811
    with running(root, tmp_path_factory.mktemp("static"), SPEC, {}) as started:
        for app in ("web", "vite", "mixed", "older"):
            for link, name in FILES.items():
                folder = f"/srv/colonnade/{app}/{link}/static"
                assert started.succeeds(f"mkdir -p {folder} && echo {link} >{folder}/{name}")
        assert started.succeeds("rm -r /srv/colonnade/older/current/static")
        for link, _, name, _ in BUNDLED:
            file = f"/srv/colonnade/bare/{link}/static/-/{name}"
            assert started.succeeds(f"mkdir -p $(dirname {file}) && echo {link} >{file}")
        yield started


@pytest.mark.parametrize(
    ("url", "lifetime"), [("/_next/static/", YEAR), ("/vite/static/", YEAR), ("/mixed/assets/", ASK_EACH_TIME)]
)
def test_the_files_of_each_kept_release_are_served(server, url, lifetime):
    for link, name in FILES.items():
        answer = server.ask(url + name)
        assert (answer.body, answer.headers["cache-control"]) == (f"{link}\n", lifetime)


def test_a_missing_file_is_no_page_of_the_app_and_is_not_cached(server):
    answer = server.ask("/_next/static/missing.js")
    assert (answer.status, answer.headers.get("cache-control")) == (404, None)


def test_a_release_from_before_the_key_goes_on_serving_its_own_files(server):
    """From the `apply` that adds `static` until the next deploy has switched the server."""
    path = "/older/assets/old%20one.js?v=1"
    assert server.ask(path).echo["path"] == path
    assert server.ask(f"/older/assets/{FILES['next']}").body == "next\n"
    assert server.succeeds("mkdir -p /srv/colonnade/older/current/static/-")
    assert server.ask(path).echo["path"] == path


def test_a_bundlers_files_of_each_release_are_served_without_a_key(server):
    for link, folder, name, lifetime in BUNDLED:
        answer = server.ask(f"/bare/base/{folder}{quote(name)}?v=1")
        assert (answer.body, answer.headers["cache-control"]) == (f"{link}\n", lifetime)
    for path in ("/bare/assets/made%20by-the-app.js?v=1", "/bare/assets/Cart-DiwrgTda.js/page"):
        answer = server.ask(path)
        assert (answer.echo["path"], answer.headers["cache-control"]) == (path, "public, max-age=60")


@pytest.mark.parametrize(
    ("site", "cache_control", "encoding"),
    [("same-origin", "private", "gzip"), ("cross-site", "private", None), ("cross-site", "public", "gzip")],
)
def test_another_site_cannot_measure_a_compressed_private_page(server, site, cache_control, encoding):
    answer = f"Content-Type: text/html|Cache-Control: {cache_control}"
    headers = {"Accept-Encoding": "gzip", "Sec-Fetch-Site": site, "X-Spaces": "2000", "X-Answer": answer}
    assert server.ask("/", method="HEAD", headers=headers).headers.get("content-encoding") == encoding


def test_no_check_asks_an_app_without_a_health_page(server):
    rows = "echo show stat | socat stdio /run/colonnade-endpoints/admin.sock"
    assert server.succeeds(f"{rows} | grep -qE '^app-web,a-1.*,UP,.*L4OK'")
