"""With the shortest spec, no visitor gets another's data, no task is lost or repeated, and the network sees nothing."""

import json
import re
import time
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest

from colonnade.components.local_proxy import READINESS_PORT
from tests.lab.backups.queries import ask
from tests.lab.defaults.bridge import recording
from tests.lab.defaults.chromium import releases_in_chromium
from tests.lab.defaults.visitors import SERVERS, Visitor, posting, sizes
from tests.lab.machines import on
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]
WORKERS_DRAIN = 30
MORE_THAN_POSTGRES_SKIPS = 50


def query(site, text):
    return ask(site, text, "--app", "web")


def count_notes(site, text):
    return int(query(site, f"SELECT count(*) FROM notes WHERE text = '{text}'"))  # noqa: S608


def assert_each_was_handled_once(site, paths):
    def handled():
        logs = (on(site, server, "journalctl --namespace='*' -q -o cat -u 'colonnade-api@*'") for server in SERVERS)
        return Counter(re.findall(r"(?m)^posted (\S+)", "".join(logs)))

    until(lambda: handled().keys() >= set(paths), "a POST was answered and not handled")
    assert set(handled().values()) == {1}


def test_the_upgrade_fails_no_request(old_site, site):
    # Each proxy's state file then has the ports of c's workers. The next test finds out if those outlast the upgrade.
    old_site.run("drain", "c", "-e", "lab", "--yes")
    with posting(site) as paths:
        print(site.run("apply", "-e", "lab", "--yes", timeout=1500).stderr)
        site.run("undrain", "c", "-e", "lab")
    site.await_verdict()
    assert_each_was_handled_once(site, paths)
    assert "nothing to do" in site.run("plan", "-e", "lab", "--exit-code").stdout


def test_no_request_query_or_task_crosses_the_network_in_the_clear(site):
    secret, open_mark = (uuid.uuid4().hex for _ in range(2))
    visitors, orders = [Visitor(site, number) for number in range(len(SERVERS))], 12
    with recording(site) as frames:
        for visitor in visitors:
            visitor.cookie = f"token={secret}"
            answers = [visitor.ask(f"/api/{uuid.uuid4()}{secret}", secret * n) for n in (1, 1, 2000) * 8]
            assert {answer[0] for answer in answers} == set(SERVERS)
            assert all(visitor.ask("/orders", secret).endswith(secret) for _ in range(orders))
        until(lambda: count_notes(site, secret) == 2 * orders * len(visitors), "a task has not run", 120)
        on(site, "a", f"curl -s http://{site.address_of('b')}:{READINESS_PORT}/{open_mark}")
    assert any(open_mark.encode() in frame for frame in frames), "the recording misses traffic between servers"
    assert not [frame for frame in frames if secret.encode() in frame]


def test_no_tenant_gets_the_row_of_another(site):
    def visit(number):
        visitor, tenant = Visitor(site, number // 2), ("red", "blue")[number % 2]
        return [visitor.ask(f"/invoices/{tenant}") == tenant for _ in range(50)]

    with ThreadPoolExecutor(6) as pool:
        assert all(map(all, pool.map(visit, range(6))))


def test_killed_workers_and_a_deploy_lose_and_repeat_no_post(site):
    visitors, paths = [Visitor(site, number) for number in range(12)], []
    for server in SERVERS:
        on(site, server, "systemctl kill -s KILL 'colonnade-api@*'")
        with ThreadPoolExecutor(len(visitors)) as pool:
            paths += pool.map(Visitor.post_to_api, visitors, sizes())
    site.await_verdict()
    with (site.spec.parent / "api/echo.py").open("a") as program:
        program.write("# Another release.\n")
    with posting(site) as during_deploy:
        site.run("deploy", "-e", "lab", "--app", "api")
    assert_each_was_handled_once(site, paths + during_deploy)


def test_a_deploy_kills_no_task_and_leaves_no_old_script_and_the_scheduler_runs_each_task_once(site, tmp_path):
    visitor, web, exports = Visitor(site), site.spec.parent / "web", 6
    query(site, "DELETE FROM notes")
    for _ in range(exports):
        visitor.ask("/exports", "")
    until(lambda: count_notes(site, "export began") == exports, "the exports have not begun", 120)
    assert releases_in_chromium(site, tmp_path) == ("one", "one")
    for file in (web / "shop.py", web / "static/page.js"):
        file.write_text(re.sub(r"\bone\b", "two", file.read_text()))
    site.run("deploy", "-e", "lab", "--app", "web")
    assert releases_in_chromium(site, tmp_path) == ("two", "two")
    time.sleep(WORKERS_DRAIN + 5)
    visitor.ask("/exports/end", "")
    until(lambda: count_notes(site, "export ended") == exports, "an export was killed", 120)
    assert count_notes(site, "export began") == exports
    runs = "SELECT count(*) FROM notes WHERE text = 'billed' GROUP BY date_trunc('minute', at)"
    until(lambda: bool(query(site, runs)), "the scheduler has sent no task", 180)
    assert set(query(site, runs).split()) == {"1"}


def test_after_a_restore_no_visitor_gets_the_account_or_profile_of_another(site):
    def sign_up(prefix):
        visitors = {f"{prefix}{number}": Visitor(site, number) for number in range(MORE_THAN_POSTGRES_SKIPS)}
        for name, visitor in visitors.items():
            visitor.ask(f"/users/{name}", "")
        return visitors

    Visitor(site).ask("/users/first", "")
    site.run("backup", "now", "-e", "lab")
    moment = query(site, "SELECT clock_timestamp()")
    earlier = sign_up("earlier")
    site.run("restore", "-e", "lab", "--to", moment, "--yes")
    site.await_verdict()
    later = sign_up("later")
    assert [json.loads(visitor.ask("/me")) for visitor in earlier.values()] == [[None, None]] * len(earlier)
    assert [json.loads(visitor.ask("/me")) for visitor in later.values()] == [[name, name] for name in later]
