"""Meilisearch as its recipe has it: an app with a disk."""

import json
import re
import shutil

import pytest

from tests.lab.curl import asked
from tests.lab.generations.shop_site import HOST
from tests.lab.machines import lost, on
from tests.lab.placement.programs import BOT, await_bot_on, holder, never_twice, running
from tests.lab.updates import power_button, reboot_required
from tests.lab.waiting import until
from tests.sites import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]

MEILISEARCH = "conda/bin/meilisearch"
FOLDER = "/srv/colonnade-disks/search"


@pytest.fixture(scope="module")
def search(shop):
    if not shutil.which("micromamba"):
        pytest.fail("this test needs micromamba, to install Meilisearch from conda-forge")
    (table,) = re.findall(r"(?ms)^```toml\n(.*?)^```", (ROOT / "docs/recipes/meilisearch.md").read_text())
    table = table.replace('"app2"', '"w2"')
    (shop.site.spec.parent / "search").mkdir()
    shop.edit("[apps.shop]\n", f'{table}\n[apps.shop]\nsecrets = ["MEILI_MASTER_KEY"]\n')
    shop.site.run("secrets", "set", "MEILI_MASTER_KEY", "-e", "lab", stdin="0123456789abcdef" * 2)
    shop.apply()
    shop.run("deploy", "--app", "search")
    return shop


def titles(shop):
    status, _, body = asked(shop.site, HOST, "/search/indexes/books/search?q=dun")
    return [hit["title"] for hit in json.loads(body)["hits"]] if status == 200 else status


def deploy(shop, *options, check=True):
    return shop.run("deploy", "--app", "search", *options, check=check)


def test_meilisearch_keeps_its_index_through_deploys_and_never_runs_twice(search):
    books = json.dumps([{"id": 1, "title": "Dune"}, {"id": 2, "title": "Emma"}])
    assert asked(search.site, HOST, "/search/indexes/books/documents", "-d", books)[0] == 202
    until(lambda: titles(search) == ["Dune"], "the books are not found")
    with never_twice(search, MEILISEARCH) as seen:
        deploy(search, "--again")
        assert list(seen.values()) == ["w2", "w2"] and titles(search) == ["Dune"]
        search.edit('"production"', '"no such mode"')
        assert "search keeps its old settings" in search.apply(check=False).stderr
        search.edit('"no such mode"', '"production"')
        assert titles(search) == ["Dune"]
    search.apply()
    for command in ("check", "status"):
        assert "the disk of search is neither replicated nor backed up" in search.run(command).stdout


def test_the_lock_keeps_a_second_worker_out_and_commands_only_read(search):
    (lock,) = on(search.site, "w2", "systemctl list-units --plain --no-legend 'colonnade-disk-lock-*'").splitlines()
    resting = "1" if "@1b" in lock else "1b"
    on(search.site, "w2", f"! systemctl start colonnade-disk-lock-of-search@{resting}")
    written = search.run("exec", "--app", "search", "--", "sh", "-c", "ls data; touch data/file", check=False)
    assert "index" in written.stdout and "Read-only file system" in written.stderr


def test_the_disk_has_a_limit_that_can_grow_and_not_shrink(search):
    fill = f"fallocate -l 1200M {FOLDER}/mount/files/filler; status=$?; rm {FOLDER}/mount/files/filler; echo $status"
    assert on(search.site, "w2", fill) == "1\n"
    for old, new, refusal in (("1G", "7G", "room for"), ("7G", "2G", ""), ("2G", "1G", "cannot shrink")):
        search.edit(f'"{old}"', f'"{new}"')
        assert refusal in search.apply(check=not refusal).stderr
        assert titles(search) == ["Dune"]
    search.edit('"1G"', '"2G"')
    assert on(search.site, "w2", fill) == "0\n"


def test_the_index_survives_a_patch_with_a_reboot(search):
    reboot_required(search.site, "w2")
    with power_button(search.site) as started:
        search.run("patch", "--on", "w2", "--watch", "0")
    assert started == ["w2"]
    until(lambda: titles(search) == ["Dune"], "the index is not back")


def test_when_the_server_is_lost_callers_get_an_error_the_bot_moves_and_the_index_survives(search):
    if holder(search) == "w1":
        (unit,) = on(search.site, "w1", "ls /srv/colonnade/shop/processes | grep bot").split()
        on(search.site, "w1", f"systemctl stop {unit}")
        await_bot_on(search, "w2")
        on(search.site, "w1", f"systemctl start {unit}")
    with never_twice(search, BOT), lost(search.site, "w2"):
        # The usual ten tries of 5 s would take longer.
        until(lambda: asked(search.site, HOST, "/search/health", "-m", "20")[0] == 503, "the caller gets no error")
        assert asked(search.site, HOST, "/")[0] == 200
        status = search.site.status()
        assert status["verdict"] == "degraded" and not status["tiers"]["search.disk"]["serving"]
        tasks = status["tiers"]["shop.tasks"]
        assert tasks == {"serving": True, "can_lose": 0, "can_lose_at_once": 0, "alive": 1, "total": 2}
        assert "nothing could be checked" in deploy(search, "--reachable", check=False).stderr
        await_bot_on(search, "w1")
    until(lambda: titles(search) == ["Dune"], "the index is not back")


def test_a_move_names_the_data_that_stays_and_asks(search):
    assert "would have no server left" in search.run("scale", "--remove", "w2", "--yes", check=False).stderr
    search.edit('servers = ["w2"]', 'servers = ["w1"]')
    refused = search.run("apply", check=False, stdin="")
    assert refused.returncode and f"the disk, in {FOLDER} on w2" in refused.stdout + refused.stderr
    assert "still mounts" in search.run("delete-data", "search", "--disk", "--yes", check=False).stderr
    search.apply()
    assert list(running(search, MEILISEARCH).values()) == ["w1"] and titles(search) == 404
    on(search.site, "w2", f"test -s {FOLDER}/image")
    search.run("delete-data", "search", "--disk", "--yes")
    on(search.site, "w2", f"test ! -e {FOLDER}")
    search.site.await_verdict()
