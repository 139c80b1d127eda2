"""Files that visitors upload, on three real machines with every role each."""

from __future__ import annotations

import hashlib
import json
from functools import partial
from pathlib import Path
from time import sleep

import pytest

from tests.lab import uploader
from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.trio.test_site import ASK
from tests.lab.uploaded_files import run
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

UNIT = "colonnade-uploads-web.service"
PAGE = "<script>alert(1)</script>"
PSQL = "runuser -u postgres -- psql -AtqX web_uploads"
# The lock ends with the client, and not with the sleep.
FREEZE = (
    "SET client_connection_check_interval = 100; BEGIN; LOCK TABLE jfs_node, jfs_edge, jfs_blob; SELECT pg_sleep(300)"
)


def ask(site: LabSite, path: str, *more: str) -> tuple[int, dict[str, str], str]:
    return asked(site, "trio.example.com", path, *more)


def await_file(site: LabSite, name: str) -> None:
    """Each server caches the names of files for a second."""
    exists = f"test -e /srv/colonnade/web/uploads/files/{name} && echo yes || :"
    until(lambda: all(on(site, server, exists) for server in "abc"), f"not every server has {name}")


def answering(site: LabSite) -> set[str]:
    return {json.loads(ask(site, "/whoami")[2])["server"] for _ in range(12)}


def has_room(site: LabSite, server: str) -> bool:
    return run(site, server, "sh", "-c", "rm -f media/small; echo 1 >media/small && echo yes || :") == "yes\n"


def test_what_one_app_server_writes_the_others_read_and_nginx_serves(with_uploads: LabSite) -> None:
    site = with_uploads
    run(site, "a", "sh", "-c", f"echo '{PAGE}' >media/page.html; echo 0123456789 >media/new; mv media/new media/digits")
    await_file(site, "digits")
    assert run(site, "b", "cat", "media/digits") == run(site, "c", "cat", "media/digits") == "0123456789\n"
    status, _, body = ask(site, "/media/digits", "-H", "Range: bytes=2-4")
    assert (status, body) == (206, "234")
    _, headers, _ = ask(site, "/media/page.html")
    assert (headers["content-disposition"], headers["x-content-type-options"]) == ("attachment", "nosniff")
    assert "sandbox" in headers["content-security-policy"]
    assert [ask(site, path)[0] for path in ("/-/uploads/digits", "/media/.config", "/media/none")] == [404] * 3
    run(site, "c", "rm", "media/digits")


def test_an_app_has_a_private_file_sent_under_a_name_of_its_own(with_uploads: LabSite) -> None:
    site = with_uploads
    run(site, "a", "sh", "-c", f"echo '{PAGE}' >media/private.html")
    await_file(site, "private.html")
    for query, disposition in {"?as=yours.html": 'inline; filename="yours.html"', "": "attachment"}.items():
        status, _, body = ask(site, f"/files/private.html{query}", "-w", "\n%{header_json}")
        text, _, headers = body.partition("\n\n")
        # With two of them browsers show an error.
        assert (status, text, json.loads(headers)["content-disposition"]) == (200, PAGE, [disposition])
    run(site, "a", "rm", "media/private.html")


def test_pages_and_cached_pictures_come_while_the_storage_does_not_answer(with_uploads: LabSite) -> None:
    site = with_uploads
    run(site, "a", "sh", "-c", "echo seen >media/seen.jpg; echo unseen >media/unseen.jpg")
    # Each of three web servers keeps a copy of its own.
    assert {ask(site, "/media/seen.jpg")[2] for _ in range(6)} == {"seen\n"}
    # Copies are asked for again after 3 s.
    sleep(4)
    on(site, site.primary("patroni"), f"systemd-run --quiet --unit=freeze {PSQL} -c '{FREEZE}'")
    try:
        for path in ("/", "/healthz", "/static/style.css", "/media/seen.jpg") * 3:
            assert ask(site, path, "-m", "20")[0] == 200
        assert ask(site, "/media/unseen.jpg", "-m", "20")[0] == 504
        assert ask(site, "/media/seen.jpg", "-m", "20")[2] == "seen\n"
    finally:
        on(site, site.primary("patroni"), "systemctl stop freeze")
    assert ask(site, "/media/unseen.jpg")[2] == "unseen\n"


def test_files_travel_in_and_out(with_uploads: LabSite, tmp_path: Path) -> None:
    site, old, back = with_uploads, tmp_path / "old", tmp_path / "back"
    (old / "2025").mkdir(parents=True)
    for number in range(300):
        (old / "2025" / f"{number}.jpg").write_bytes(uploader.content(f"in-{number}"))
    assert "300 were sent" in site.run("uploads", "import", "-e", "lab", str(old)).stdout
    assert "0 were sent" in site.run("uploads", "import", "-e", "lab", str(old)).stdout
    site.run("uploads", "export", "-e", "lab", str(back))
    assert (back / "2025/299.jpg").read_bytes() == uploader.content("in-299")
    assert site.printed_status()["uploads"]["web"].endswith("of 1 GB used")


def test_monitors_know_each_app_servers_cache(with_uploads: LabSite) -> None:
    path = "'/api/v1/query?query=juicefs_blockcache_hits+%2B+juicefs_blockcache_miss'"
    ask_prometheus = ASK.format(tls="/etc/colonnade/tls/monitor", server="a", path=path)

    def servers() -> set[tuple[str, str]]:
        series = json.loads(on(with_uploads, "a", ask_prometheus))["data"]["result"]
        return {(entry["metric"]["server"], entry["metric"]["app"]) for entry in series}

    until(lambda: servers() == {("a", "web"), ("b", "web"), ("c", "web")}, "the monitors lack the cache of a server")


def test_a_server_without_the_mount_gets_no_requests_and_keeps_no_file_to_itself(with_uploads: LabSite) -> None:
    site = with_uploads
    on(site, "b", f"systemctl stop {UNIT}")
    try:
        assert "Permission denied" in run(site, "b", "sh", "-c", "touch media/own 2>&1 || :")
        until(lambda: answering(site) == {"a", "c"}, "b should get no requests")
    finally:
        on(site, "b", f"systemctl start {UNIT}")
    run(site, "b", "touch", "media/own")


def test_a_large_file_comes_through_http(with_uploads: LabSite, tmp_path: Path) -> None:
    """`[web] max_body` allows it, and no web server keeps it on its disk first."""
    site, film = with_uploads, tmp_path / "film"
    # 150 MB.
    film.write_bytes(uploader.content("film") * 8192)
    with film.open("rb") as file:
        expected = hashlib.file_digest(file, "sha256").hexdigest()
    status, _, received = ask(site, "/files/film", "-T", str(film), "-H", "Expect:")
    assert (status, received) == (200, expected)
    assert run(site, "b", "sha256sum", "media/film").split()[0] == expected
    run(site, "b", "rm", "media/film")


def test_a_full_folder_is_the_programs_error_and_nobody_elses(with_uploads: LabSite) -> None:
    site = with_uploads
    juicefs, size = "/usr/local/lib/colonnade/juicefs-*", "dd if=/dev/zero of=media/large bs=1M count=60 2>&1 || :"
    # The mounts learn of a new size within 12 s.
    metadata = "'postgres://root@/web_uploads?host=%2Frun%2Fpgbouncer&port=6432'"
    on(site, "a", f"{juicefs} config {metadata} --capacity 50M --yes")
    try:
        sleep(15)
        assert "No space left on device" in run(site, "a", "sh", "-c", size)
        assert ask(site, "/entries.json")[0] == 200
    finally:
        run(site, "a", "rm", "-f", "media/large")
        on(site, "a", "/etc/colonnade/uploads/format /etc/colonnade/uploads/web.json")
    for server in "abc":
        until(partial(has_room, site, server), f"{server} has no room yet")
