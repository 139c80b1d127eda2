"""A release that fails visitors goes back, and a server that has missed a change runs nothing old."""

from __future__ import annotations

import re
import subprocess
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

import pytest

from colonnade.components.nginx.access_log import ACCESS_LOG
from tests.lab.curl import asked, curl_command
from tests.lab.machines import on
from tests.lab.releases import configured, deploy, rewritten
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
PAGE = """
import asyncio
import os
from starlette.responses import PlainTextResponse, StreamingResponse

async def ticks():
    while True:
        yield await asyncio.sleep(0.5, b"tick\\n")

app.add_route("/ticks", lambda request: StreamingResponse(ticks(), media_type="text/event-stream"))

def products(request):
    assert os.environ.get("COLOR") != "plaid" and "q" not in request.query_params
    return PlainTextResponse(f"{{{}}} {{os.environ.get('COLOR')}}")

async def front_page(request):
    assert "q" not in request.query_params
    return await pages.page(request)

app.add_route("/products/{{slug}}", products)
app.router.routes.insert(0, Route("/", front_page))
"""
KEYS = (
    "watch = 15",
    "canary = 0",
    "drain = 400",
    'processes.queue = { command = "sleep infinity", settle = 1 }',
    'jobs.tick = { command = "true", at = "*:*:0/10" }',
)
WATCH = "colonnade-live-record-watch.service"


@pytest.fixture(scope="module")
def write_page(trio):
    """Gives a function that sets the expression with which /products/SLUG begins its answer. Version 1 is live."""
    main = trio.spec.parent.parent / "guestbook/guestbook/main.py"
    source = main.read_text()
    with configured(trio, *KEYS), rewritten(main, source + PAGE.format(1)):
        print(trio.run("deploy", "-e", "lab", "--apply", "--yes").stderr)
        yield lambda expression: main.write_text(source + PAGE.format(expression))
    trio.run("deploy", "-e", "lab", "--apply", "--yes")


@contextmanager
def visitors(site, path="/products/hat-{}"):
    """Counts the answers for a path with a new slug each time: the text of a good answer, or else the status."""
    answers, ended, domain = Counter(), threading.Event(), site.session.site.domain

    def visit():
        while not ended.wait(0.15):
            status, _, body = asked(site, domain, path.format(answers.total()), "--max-time", "60")
            answers[body if status == 200 else status] += 1

    with ThreadPoolExecutor() as pool:
        visitor = pool.submit(visit)
        try:
            yield answers
        finally:
            ended.set()
            print(answers)
    visitor.result()


@contextmanager
def open_stream(site):
    """Keeps a worker from ending, with a request that has to last for the whole block."""
    command = curl_command(site, site.session.site.domain, "/ticks", "--no-buffer")
    with subprocess.Popen(command, stdout=subprocess.PIPE) as curl:
        try:
            assert curl.stdout.readline() == b"tick\n"
            yield
            assert curl.poll() is None
        finally:
            curl.kill()


def running(site, server):
    command = "systemctl list-units --plain --no-legend --state=active,deactivating 'colonnade-web*@*'"
    return on(site, server, command).splitlines()


def test_a_release_that_breaks_one_page_goes_back(trio, write_page):
    write_page("1 / 0")
    with visitors(trio) as answers:
        failed = deploy(trio, check=False)
    print(failed.stderr)
    assert failed.returncode == 1
    assert "requests for GET /products/* failed on the new workers, and 0 of" in failed.stderr
    assert set(answers) == {"1 None", 500}
    write_page(2)
    with visitors(trio) as answers:
        done = deploy(trio)
    print(done.stderr)
    assert "visitors: 0 of" in done.stderr
    assert set(answers) == {"1 None", "2 None"}
    assert "errors" not in done.stderr


def test_a_scanner_that_meets_an_old_bug_stops_no_release_and_downs_no_site(trio, write_page):
    def has_only_errors():
        status = trio.answered_status()
        assert status["verdict"] != "down", status["reasons"]
        return "(100 %): GET /" in str(status["reasons"])

    write_page(5)
    with ExitStack() as stack:
        # The old workers hold these streams, so the new workers get all other requests.
        for _ in range(36):
            stack.enter_context(open_stream(trio))
        answers = stack.enter_context(visitors(trio))
        deploying = stack.enter_context(ThreadPoolExecutor()).submit(deploy, trio)
        until(lambda: "5 None" in answers or deploying.done(), "the new workers get no visitors", 120)
        with visitors(trio, "/products/hat-{}?q=%00") as scanned:
            until(lambda: scanned[500] >= 12, "the scanner meets no bug", 60)
        print(deploying.result().stderr)
    with visitors(trio, "/?q=%00") as scanned:
        until(lambda: scanned[500] >= 12, "the scanner meets no bug", 60)
        until(has_only_errors, "status does not report the scanner's errors", 90)


def printed(site, *words):
    """Runs a command that must end with 0, and returns what it has logged."""
    done = site.run(*words, "-e", "lab")
    print(done.stderr)
    return done.stderr


def names_errors(verb, text):
    """Whether the errors count as new depends on the minute before the command, in which other tests have run."""
    return re.search(rf"visitors of web .* errors: .* pages like GET /products/hat-\d+ failed after the {verb}", text)


def test_apply_and_restart_name_the_errors_that_they_leave(trio, write_page):
    with visitors(trio):
        with configured(trio, 'env.COLOR = "plaid"'):
            assert names_errors("apply", printed(trio, "apply", "--yes"))
            assert names_errors("restart", printed(trio, "restart"))
        assert "errors" not in printed(trio, "apply", "--yes")


def test_a_hotfix_does_not_wait_for_the_watch_and_a_rollback_names_its_errors(trio, write_page):
    def deploy_with_watch(seconds):
        with rewritten(trio.spec, trio.spec.read_text().replace("watch = 15", f"watch = {seconds}")):
            return printed(trio, "deploy")

    with visitors(trio):
        write_page("2 / 0")
        assert names_errors("deploy", deploy_with_watch(0))
        write_page(4)
        hotfix = deploy_with_watch(3600)
        assert "on the old workers, so the watch ends at once" in hotfix and "errors" not in hotfix
        assert names_errors("rollback", printed(trio, "rollback"))
    printed(trio, "rollback", "--yes")


def test_a_rollback_opens_the_workers_that_were_ending(trio, write_page):
    def has_closed_workers():
        return any("colonnade_retired" in on(trio, server, "nft list tables") for server in "abc")

    before = asked(trio, trio.session.site.domain, "/products/hat")[2]
    write_page(0)
    with open_stream(trio), visitors(trio) as answers:
        deploy(trio)
        assert has_closed_workers()
        trio.run("rollback", "-e", "lab")
        until(lambda: not has_closed_workers(), "the stream's worker stays closed", 60)
        trio.await_verdict()
    assert set(answers) == {before, "0 None"}


def test_a_server_that_has_missed_a_hotfix_runs_nothing_until_apply(trio, write_page):
    trio.lab("stop", "c")
    trio.primary("patroni")
    write_page(3)
    static = trio.spec.parent.parent / "guestbook/static"
    changed = next(static.glob("*.css"))
    for file in (changed, static / "hotfix.css"):
        file.write_text("p {}")
    print(trio.run("deploy", "-e", "lab", "--reachable").stderr)
    with configured(trio, 'env.COLOR = "blue"'):
        # As a web server, c also misses the drain of the workers without COLOR.
        with open_stream(trio):
            trio.run("apply", "-e", "lab", "--yes", "--reachable")
            trio.lab("start", "c")
            with visitors(trio) as answers:
                reason = "and new settings, and does not run the app: colonnade apply"
                until(lambda: reason in str(trio.status()["reasons"]), "status does not say what c has missed", 90)
                until(lambda: answers.total() > 80, "visitors get no answers", 60)
        print(trio.run("status", "-e", "lab", check=False).stdout)
        assert set(answers) == {"3 blue"}
        for name, status in (("hotfix", 200), ("absent", 404)):
            assert {asked(trio, trio.session.site.domain, f"/static/{name}.css")[0] for _ in range(12)} == {status}
        assert {asked(trio, trio.session.site.domain, f"/static/{changed.name}")[2] for _ in range(12)} == {"p {}"}
        assert '"status":444' in on(trio, "c", f"sleep 1; cat {ACCESS_LOG.path}")
        starts = on(trio, "c", "systemctl show --all -P ExecMainStartTimestampMonotonic 'colonnade-web*.service'")
        assert set(starts.split()) == {"0"}

        for server in "ab":
            on(trio, server, f"systemctl stop {WATCH} && systemctl reload colonnade-endpoints")
        until(lambda: len(running(trio, "c")) > 1, "c does not serve although no other server answers", 60)
        for server in "ab":
            on(trio, server, f"systemctl start {WATCH}")
        # systemd would kill a worker that misses its signal only after `drain`.
        until(lambda: not running(trio, "c"), "c goes on serving", 28)

        with visitors(trio) as answers:
            print(trio.run("apply", "-e", "lab", "--yes").stderr)
            trio.await_verdict()
        assert set(answers) == {"3 blue"}
        assert trio.run("plan", "-e", "lab", "--exit-code", check=False).returncode == 0
