"""A generation that its operator has not approved ends, and gets no visitor: after Ctrl-C, a kill and a power cut.

tests/operations/deploy/test_interruptions.py interrupts at all points, without machines.
"""

import signal
import threading
import time
from contextlib import contextmanager

import pytest

from colonnade.onhost.steps.candidates import LEASE_SECONDS
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
ROOT = "/srv/colonnade/shop"


def programs(shop):
    """Returns the release and the settings of each worker and process that runs."""
    units = " ".join(shop.units("colonnade-shop*@*"))
    names = "grep -soE '(releases|settings)/[0-9a-f]{12}' /etc/systemd/system/$unit | sort -u | xargs"
    return sorted(shop.on_server(f"for unit in {units}; do {names}; done").splitlines())


def one_generation(shop):
    """Waits until the workers that an earlier command has retired have ended, and returns what runs then."""
    until(lambda: not shop.units("colonnade-end-*") and len(set(programs(shop))) == 1, "two generations run", 60)
    return programs(shop)


@contextmanager
def watched_for_ever(shop, *words):
    """Begins a command whose canary does not end, and gives it once the new workers and processes run."""
    before, spec = one_generation(shop), shop.site.spec.read_text()
    shop.edit("canary = 0", "canary = 600")
    with shop.begin(*words) as command:
        try:
            # The process without overlap takes its predecessor's place.
            until(lambda: len(programs(shop)) == 2 * len(before) - 1, f"nothing new beside {before}", 60)
            yield command
        finally:
            command.kill()
            shop.site.spec.write_text(spec)


@contextmanager
def same_answers(shop):
    """Visits the app meanwhile. Each answer must come from the generation that serves now."""
    expected, answers, ended = shop.page(), [], threading.Event()

    def visit():
        while not ended.wait(0.2):
            try:
                answers.append(shop.page())
            except Exception as error:
                answers.append(repr(error))

    visitor = threading.Thread(target=visit)
    visitor.start()
    try:
        yield
    finally:
        ended.set()
        visitor.join()
    assert answers and [answer for answer in answers if answer != expected] == []


def require_named(shop, title, command):
    status = shop.run("status", check=False).stdout
    assert "degraded" in status.splitlines()[0] and f"{title} is unfinished: {command}" in status
    assert f"warning: {title} is unfinished: {command}" in shop.run("plan").stderr
    assert f"{title} is unfinished" in shop.run("doctor", check=False).stdout


def require_finished(shop):
    assert "unfinished" not in shop.run("status", check=False).stdout and not shop.is_planned()
    one_generation(shop)


def test_a_check_outlasts_the_lease_and_ctrl_c_withdraws_at_once(shop):
    before, release = one_generation(shop), shop.page()["COLONNADE_RELEASE"]
    shop.write("shop/version", "interrupted")
    with same_answers(shop), watched_for_ever(shop, "deploy", "--app", "shop") as deploy:
        both = programs(shop)
        assert "unfinished" not in shop.run("status", check=False).stdout
        time.sleep(LEASE_SECONDS)
        assert deploy.poll() is None and programs(shop) == both
        deploy.send_signal(signal.SIGINT)
        assert deploy.wait(120) == 130
        assert shop.on_server(f"ls {ROOT} | grep -c candidate; true").strip() == "0"
        until(lambda: programs(shop) == before, "the generation that serves is not alone", LEASE_SECONDS / 2)
    require_named(shop, "a deploy of shop", "colonnade deploy")
    shop.run("deploy", "--app", "shop")
    assert shop.page()["COLONNADE_RELEASE"] != release
    require_finished(shop)


def test_the_lease_withdraws_the_settings_of_an_apply_that_was_killed(shop):
    before = one_generation(shop)
    shop.edit(f'COLOR = "{shop.page()["COLOR"]}"', 'COLOR = "killed"')
    with same_answers(shop):
        with watched_for_ever(shop, "apply", "--yes") as apply:
            apply.kill()
        until(lambda: programs(shop) == before, "the new generation runs on", 2 * LEASE_SECONDS)
    require_named(shop, "an apply of the settings of shop", "colonnade apply")
    shop.apply()
    assert shop.page()["COLOR"] == "killed"
    require_finished(shop)


def test_after_a_power_cut_only_the_approved_generation_starts(shop):
    before, page = one_generation(shop), shop.page()
    shop.write("shop/version", "power cut")
    with watched_for_ever(shop, "deploy", "--app", "shop"):
        workers = shop.units("colonnade-shop@*")
        shop.site.run("lab", "stop", "a")
    since = time.time()
    shop.site.run("lab", "start", "a")
    until(lambda: programs(shop) == before, "the generation that served is not whole", 120)
    assert shop.log("colonnade-shop@*", since).count("Started colonnade-shop@") == len(workers) // 2
    until(lambda: not shop.on_server(f"ls {ROOT} | grep candidate; true"), "the candidate was not withdrawn", 60)
    # Another server's candidate would still run, so the drain of its workers outlasts the boot.
    assert shop.units("colonnade-back-*.timer")
    shop.site.await_verdict("degraded")
    require_named(shop, "a deploy of shop", "colonnade deploy")
    assert shop.page() == page
    shop.run("rollback", "--app", "shop")
    assert shop.page() == page
    require_finished(shop)
