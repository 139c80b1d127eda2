"""The local proxy sends no request into a connection that granian is about to close, and otherwise reuses them."""

import csv
from time import sleep

import pytest

from tests.lua.proxy import until
from tests.lua.workers import ONE_SERVER, Visit, running_worker
from tests.lua.workers import packages as packages

pytestmark = pytest.mark.lab
SITE = f"""{ONE_SERVER}
apps.shop = {{ path = ".", wsgi = "pages_app:wsgi", host = "a.example.com", workers = 1, limit_requests = false }}
"""
BURST, GRANIAN_IDLE = 100, 30


def counted(proxy, column):
    rows = csv.DictReader(proxy.admin("show stat").splitlines())
    return next(int(row[column]) for row in rows if (row["# pxname"], row["svname"]) == ("app-shop", "a-1"))


def test_a_connection_is_not_reused_shortly_before_granian_closes_it(packages, proxy):
    with running_worker(proxy, packages, "shop"):
        burst = [Visit(proxy, "shop", "/pay?until=go") for _ in range(BURST)]
        until(lambda: counted(proxy, "scur") == BURST, "each request has a connection")
        (proxy.folder / "go").touch()
        assert {visit.status() for visit in burst} == {200}
        assert counted(proxy, "idle_conn_cur") > 0
        sleep(GRANIAN_IDLE - 8)

        reused = counted(proxy, "reuse")
        assert Visit(proxy, "shop", "/").status() == 200
        assert counted(proxy, "reuse") == reused

        # Each thread of the proxy opens a connection, and again if a period ends meanwhile.
        assert {Visit(proxy, "shop", "/").status() for _ in range(50)} == {200}
        assert counted(proxy, "reuse") >= reused + 40
