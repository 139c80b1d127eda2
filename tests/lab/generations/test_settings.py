"""Changed settings start beside the old generation, as a release does. The tests are one story, in order."""

import re
import time

import pytest

from tests.lab.curl import asked
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_a_deploy_ends_while_celery_and_rq_go_on_with_their_tasks(shop):
    assert asked(shop.site, "queues.example.com", "/begin")[0] == 200
    until(lambda: shop.log("colonnade-queues*").count("begins its task") == 2, "the tasks have not begun", 60)
    shop.write("queues/version", "2")
    shop.run("deploy", "--app", "queues")
    assert "has finished" not in shop.log("colonnade-queues*")
    assert len(shop.units("colonnade-queues-*@1.service", "deactivating")) == 2
    assert len(shop.units("colonnade-queues-*@1b.service")) == 2


def test_an_apply_waits_for_as_long_as_start_says(shop):
    shop.edit('COLOR = "red"', 'COLOR = "red", BOOT = "62"')
    with shop.no_request_fails():
        assert re.search(r"waiting for the new workers to answer /, 6\d s", shop.apply().stderr)


def test_changed_settings_fail_no_request(shop):
    with shop.no_request_fails():
        shop.edit(', BOOT = "62"', "")
        shop.edit('COLOR = "red"', 'COLOR = "blue"')
        shop.edit("workers = 2", 'workers = 3\nmemory = "300M"')
        shop.site.run("secrets", "set", "TOKEN", "-e", "lab", stdin="second")
        assert "requests can fail" not in shop.run("plan").stdout
        shop.apply()
        assert (shop.page()["COLOR"], shop.page()["TOKEN"]) == ("blue", "second")
        (third,) = shop.units("colonnade-shop@3*")
        assert shop.on_server(f"systemctl show -P MemoryMax {third}").strip() == str(300 << 20)
        shop.edit("workers = 3", "workers = 1")
        shop.apply()
    until(lambda: len(shop.units("colonnade-shop@*")) == 1, "old workers run on", 60)
    assert not shop.is_planned()


def test_a_restart_needs_no_source_and_makes_no_release(shop):
    source, before, since = shop.site.spec.parent / "shop", shop.page(), time.time()
    history = shop.on_server("cat /srv/colonnade/shop/history.jsonl")
    processes = shop.units("colonnade-shop-*@*")
    hidden = source.rename(source.with_name("hidden"))
    try:
        with shop.no_request_fails():
            shop.run("restart", "--app", "shop")
    finally:
        hidden.rename(source)
    assert shop.page() == before
    assert shop.log("colonnade-shop@*", since).count("Started colonnade-shop@") == 1
    assert not set(shop.units("colonnade-shop-*@*")) & set(processes)
    assert shop.on_server("cat /srv/colonnade/shop/history.jsonl") == history
    assert not shop.log("colonnade-migrate-*", since)


def test_deploy_names_what_is_not_live_and_can_bring_it_along(shop):
    shop.edit('COLOR = "blue"', 'COLOR = "blue", SHADE = "dark"')
    shop.site.run("secrets", "set", "TOKEN", "-e", "lab", stdin="third")
    assert "variable SHADE (new), secret TOKEN (changed)" in shop.deploy().stderr
    assert shop.page()["SHADE"] is None
    since = time.time()
    shop.deploy("--apply", "--yes")
    page = shop.page()
    assert (page["SHADE"], page["TOKEN"]) == ("dark", "third")
    assert shop.on_server("cat /srv/colonnade/shop/current/migrate.log") == "migrate dark\n"
    assert shop.log("colonnade-shop-queue@*", since).count("begins with") == 1
    assert not shop.is_planned()


def test_a_rollback_first_names_the_variables_that_are_gone(shop):
    shop.edit(', SHADE = "dark"', "")
    shop.deploy("--apply", "--yes")
    lines = shop.run("rollback", "--app", "shop").stderr.splitlines()
    assert "variables that are gone: SHADE" in next(line for line in lines if not line.startswith("rollback: w"))


def test_celery_and_rq_have_finished_their_tasks(shop):
    until(lambda: shop.log("colonnade-queues*").count("has finished its task") == 2, "a task was cut off", 100)
    assert shop.log("colonnade-queues*").count("begins its task") == 2


def test_a_removed_app_leaves_no_unit_and_no_secret(shop):
    text = shop.site.spec.read_text()
    shop.site.spec.write_text(text.partition("[apps.queues]")[0])
    shop.apply()
    assert not shop.units("colonnade-queues*", "active,activating,deactivating,failed")
    assert not shop.on_server("find /etc/systemd /srv/colonnade/queues -name 'colonnade-queues*' -o -name 'queues.env'")
    assert not shop.is_planned()


def test_a_bad_value_replaces_nothing_and_the_old_values_survive_a_crash_and_a_reboot(shop):
    shop.edit('COLOR = "blue"', 'COLOR = "invisible"')
    with shop.no_request_fails():
        failed = shop.apply(check=False)
    assert failed.returncode == 1 and "there is no such color" in failed.stderr
    assert "keeps its old settings" in failed.stderr
    shop.on_server("systemctl kill -s KILL 'colonnade-shop@*'")
    shop.site.await_verdict()
    assert shop.page()["COLOR"] == "blue"
    since = time.time()
    shop.site.lab("stop", "a")
    shop.site.lab("start", "a")
    shop.site.await_verdict()
    assert shop.page()["COLOR"] == "blue"
    assert shop.log("colonnade-shop-*@*", since).count("begins with blue") >= 2
    assert shop.run("exec", "--", "printenv", "COLOR").stdout == "blue\n"
    assert "variable COLOR (changed)" in shop.deploy().stderr
    assert shop.is_planned()
    shop.edit('COLOR = "invisible"', 'COLOR = "blue"')
    assert "generation" not in shop.apply().stderr
