"""`deploy` notices an app that serves hashed files itself, and prints the lines that let nginx keep them."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from colonnade.onhost.steps import page_files
from colonnade.operations.deploy.files.hashed_files import hashed_folder, own_files, warning_lines
from tests.observe.test_https import server_context
from tests.sites import example

APP = replace(example("guestbook").apps[0], prefix="/")
YEAR = "public, max-age=31536000, immutable"
NEXT = (
    "/app/.next/BUILD_ID /app/.next/static/chunks/1rmq-uu35d-ci.js /app/.next/static/media/font.woff2 "
    "/app/.next/standalone/.next/static/chunks/1rmq-uu35d-ci.js /app/node_modules/next/1rmq-uu35d-ci.js"
)
KIT = "/app/build/client/_app/version.json /app/build/client/_app/immutable/entry/start.Bk_Z3x9a.js"
VITE = "dist/index.html dist/assets/index-DiwrgTda.js public/site.js"


def advice(before, after, files):
    folder = hashed_folder(dict.fromkeys(before.split(), ""), after, own_files(files.split()))
    return [line.strip() for line in warning_lines(APP, folder)][1:] if folder else None


@pytest.mark.parametrize(
    ("before", "after", "files", "static", "url"),
    [
        ("", {"/_next/static/chunks/1rmq-uu35d-ci.js": YEAR}, NEXT, "/app/.next/static", "/_next/static/"),
        (
            "",
            {"/_app/immutable/entry/start.Bk_Z3x9a.js": "public,max-age=31536000"},
            KIT,
            "/app/build/client/_app/immutable",
            "/_app/immutable/",
        ),
        ("/assets/index-old.js", {"/site.js": "", "/assets/index-DiwrgTda.js": ""}, VITE, "dist/assets", "/assets/"),
        ("/js/a/old.js", {"/js/a/new.js": "max-age=0"}, "out/a/new.js", "out/a", "/js/a/"),
    ],
)
def test_the_lines_name_the_bundlers_folder(before, after, files, static, url):
    immutable = [] if before else ["static_immutable = true"]
    assert advice(before, after, files)[1:] == [f'static = "{static}"', f'static_url = "{url}"', *immutable]


@pytest.mark.parametrize(
    ("before", "after"),
    [
        pytest.param("", {"/assets/index-DiwrgTda.js": "max-age=3600"}, id="no evidence yet"),
        pytest.param("/site.js", {"/site.js": ""}, id="names stay"),
        pytest.param("/site.js", {"/assets/index-DiwrgTda.js": ""}, id="the release still has the file"),
        pytest.param("/socket.io/socket.io.js", {"/socket.io/socket.io.js": YEAR, "/site.js": ""}, id="no file"),
        pytest.param("/assets/index-old.js", {}, id="the page has no answer"),
    ],
)
def test_no_warning_without_evidence(before, after):
    assert advice(before, after, VITE) is None


def test_files_beside_the_front_page_need_a_folder_first():
    assert advice("/main-OLD.js", {"/main-NEW.js": ""}, "dist/main-NEW.js") == [
        "try: let the bundler write them to a folder at /assets/, and name it in static and static_url"
    ]


def test_a_release_without_scripts_of_its_own_is_not_asked():
    assert own_files(["shop.py", "node_modules/a/index.js"]) == []


PAGES = {
    b"/": b"302 Found\r\nLocation: /en/login?next=/\r\n\r\n",
    b"/en/login": b"""200 OK\r\n\r\n<script src="/assets/a.js?v=1"></script><link href='/assets/b.css'>
        <script src="https://cdn.example.org/c.js"></script><script>import("../_app/d.mjs")</script>""",
    b"/assets/a.js": b"200 OK\r\nCache-Control: max-age=9\r\n\r\n",
    b"/_app/d.mjs": b"404 Not Found\r\n\r\n",
    b"/loop": b"302 Found\r\nLocation: /loop\r\n\r\n",
    b"/away": b"302 Found\r\nLocation: https://login.example.org/en/login\r\n\r\n",
}


@pytest.mark.parametrize(
    ("page", "seconds", "files"),
    [
        ("/", 60, {"/assets/a.js": "max-age=9", "/assets/b.css": "", "/_app/d.mjs": ""}),
        ("/loop", 60, {}),
        ("/away", 60, {}),
        ("/hangs", 0.2, {}),
    ],
)
def test_a_load_balancer_finds_the_files_of_a_page_on_its_own_host(tmp_path, monkeypatch, page, seconds, files):
    async def serve(reader, writer):
        path = (await reader.readuntil(b"\r\n\r\n")).split()[1]
        if path in PAGES:
            writer.write(b"HTTP/1.1 " + PAGES[path])
        else:
            await asyncio.gather(reader.read(), return_exceptions=True)
        writer.close()

    async def read():
        async with await asyncio.start_server(serve, "127.0.0.1", 0, ssl=server_context(tmp_path)) as server:
            monkeypatch.setattr(page_files, "OWN_BALANCER", server.sockets[0].getsockname())
            return await asyncio.to_thread(page_files.read_page_files, "site.test", page, {}, seconds)

    assert asyncio.run(read()) == files
