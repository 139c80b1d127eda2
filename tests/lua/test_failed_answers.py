"""A WSGI answer that fails halfway breaks its transfer, under granian as under gunicorn."""

from http.client import HTTPException

import pytest

from tests.lua.proxy import until
from tests.lua.workers import ONE_SERVER, Visit, running_worker
from tests.lua.workers import packages as packages

pytestmark = pytest.mark.lab
SITE = f"""{ONE_SERVER}
apps.granian = {{ path = ".", wsgi = "pages_app:wsgi", host = "a.example.com", workers = 1, limit_requests = false }}
apps.limited = {{ path = ".", wsgi = "pages_app:wsgi", host = "b.example.com", workers = 1 }}
apps.gunicorn = {{ path = ".", wsgi = "pages_app:wsgi", host = "c.example.com", workers = 1, server = "gunicorn" }}
"""
FAILURES = ("rows=0&end=error", "rows=50&end=error", "rows=50&end=text", "rows=50&end=error&length=400")


def has_failed(visit):
    try:
        return visit.status() >= 500
    except (HTTPException, ConnectionError):
        return True


@pytest.mark.parametrize("app", ["granian", "limited", "gunicorn"])
def test_only_whole_answers_succeed(packages, proxy, app):
    with running_worker(proxy, packages, app):
        for query in FAILURES:
            assert has_failed(Visit(proxy, app, f"/export?{query}")), query
        # Of many sizes, so that the end falls at different places in the proxy's buffers.
        for width in range(1, 30_000, 499):
            path = f"/export?rows=5&width={width}"
            assert Visit(proxy, app, path).answer() == (200, b"row\n" * 5 * width)
            assert has_failed(Visit(proxy, app, f"{path}&end=error")), width
        stream = Visit(proxy, app, "/export?rows=50&then=go&end=error")
        until(stream.has_answer, "the first rows arrive")
        (proxy.folder / "go").touch()
        assert has_failed(stream)
        assert Visit(proxy, app, "/late").answer() == (404, b"late")
        assert "RuntimeError: the query has failed" in (proxy.folder / "log").read_text()
