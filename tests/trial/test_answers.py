"""Facts from answers, output and queues; and what the URL on localhost translates."""

from __future__ import annotations

import asyncio
import struct
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock

import pytest

from colonnade.model.app import App, Uploads
from colonnade.model.site import Site
from colonnade.onhost.steps.trial_server import question, response
from colonnade.trial.facts import errors, pages
from colonnade.trial.facts.pages import Answer, Request
from colonnade.trial.facts.queues import Queues
from colonnade.trial.origins import Origins
from colonnade.trial.visits import Visits

APP = App("web", Path(), wsgi="app:app", uploads=Uploads("media"), secrets=("FERNET_KEY",))
HOME = Request("GET", "shop.example.com", "/")
ORIGINS = Origins({"shop.example.com": 8642})
CHAINED = """\
[INFO] Starting granian
Traceback (most recent call last):
  File "a.py", line 1, in <module>
KeyError: 'x'

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "settings.py", line 9, in <module>
    raise ImproperlyConfigured(text)
django.core.exceptions.ImproperlyConfigured: Set the SITE_ROOT environment variable
See the manual.
[ERROR] Unexpected exit from worker-1
""".splitlines()


def page(body, status=200):
    return Answer(status, (("content-type", "text/html"),), body)


def found(answer):
    return [(fact.kind, fact.subject) for fact in pages.answer_facts(APP, HOME, answer, ORIGINS.local)]


@pytest.mark.parametrize(
    ("cookie", "is_fact"),
    [
        ("id=1; Path=/; HttpOnly", True),
        ("id=secure; Path=/secure", True),
        ("id=1; Secure; HttpOnly", False),
        ("id=1;secure", False),
        ('id=""; Path=/', False),
        ("id=gone; Max-Age=0", False),
    ],
)
def test_cookies_without_secure(cookie, is_fact):
    assert found(Answer(200, (("set-cookie", cookie),))) == ([("cookie", "id")] if is_fact else [])


@pytest.mark.parametrize(
    ("body", "origins"),
    [
        ('<a href="http://localhost:8000/cart">', ["http://localhost:8000"]),
        ('<script src="//127.0.0.1:5173/main.js">', ["//127.0.0.1:5173"]),
        ('<form action="http://localhost/">', ["http://localhost"]),
        ('<a href="http://localhost:8642/typed-in">', []),
        ('<a href="https://localhost.example.com/">http://localhost:8000</a>', []),
    ],
)
def test_links_to_localhost(body, origins):
    assert found(page(body)) == [("link", origin) for origin in origins]


def test_redirects():
    assert found(Answer(302, (("location", "http://localhost:3000/login"),))) == [("link", "http://localhost:3000")]
    assert found(Answer(301, (("location", "https://shop.example.com/"),))) == [("redirect", "shop.example.com")]
    assert found(Answer(302, (("location", "https://shop.example.com/login"),))) == []


def test_a_redirect_to_a_subdomain_needs_its_host():
    def fixes(app, host):
        site, answer = Site("shop", HOME.host, (), (), (app,), ()), Answer(302, (("location", f"//{host}/"),))
        return [fact.fix.partition(", unless")[0] for fact in pages.unknown_subdomain(site, app, HOME, answer)]

    assert fixes(APP, "a.shop.example.com") == ['host = ["shop.example.com", "*.shop.example.com"]']
    assert fixes(replace(APP, hosts=(HOME.host, f"*.{HOME.host}")), "a.shop.example.com") == []
    assert fixes(APP, "login.example.org") == []


@pytest.mark.parametrize(
    ("path", "fix"),
    [
        ("/static/css/site.css", 'static = "shop/static"'),
        ("/assets/css/site.css", 'static = "shop/static" and static_url = "/assets/"'),
    ],
)
def test_a_static_file_is_looked_for_in_the_folder_and_the_uploads(path, fix):
    assert pages.missing_static_file(APP, path, ["media/2026/a.png"], ["shop/static/css/site.css"]).fix == fix


def test_no_advice_publishes_an_upload_that_the_app_does_not_find():
    fix = pages.missing_static_file(APP, "/files/2026/a.png", ["media/2026/a.png"], []).fix
    assert '"${UPLOADS}"' in fix and "url =" not in fix


def test_a_login_is_seen_on_a_page_that_changes():
    changing = [Answer(200, body=word) for word in ("early", "late")]
    assert pages.workers_with_login([Answer(302)] * 2, [changing, changing]) == [True, True]


@pytest.mark.parametrize(("path", "is_fact"), [("/a.css?v=1", True), ("/favicon.ico", False), ("/nothing", False)])
def test_not_every_404_is_a_static_file(path, is_fact):
    assert pages.is_missing_static_file(replace(HOME, target=path), Answer(404)) == is_fact


def test_a_500_has_its_last_traceback():
    fact = pages.server_error(APP, HOME, 500, CHAINED, "")
    assert fact.text == f"GET / answers 500: {CHAINED[-3]}"
    assert fact.detail.splitlines() == CHAINED[-6:-2]
    assert fact.fix == 'SITE_ROOT = "…" in [apps.web.env]'


def test_a_traceback_that_a_logger_has_stamped():
    lines = [f"[05:18:2{number % 10}] [WARNING] {line}" for number, line in enumerate(CHAINED)]
    assert errors.last_error(lines) == CHAINED[-3]


def test_a_silent_500_names_the_last_missing_file():
    fact = pages.server_error(APP, HOME, 500, ["GET / 500 3 ms"], "search.db")
    assert "printed no error" in fact.text
    assert fact.detail.endswith("search.db")


@pytest.mark.parametrize(
    ("error", "fix"),
    [
        ("KeyError: 'TOKEN'", 'TOKEN = "…" in [apps.web.env]'),
        ("ValueError: FERNET_KEY must be base64", "colonnade secrets set -e lab FERNET_KEY"),
        ('UndefinedTable: relation "notes" does not exist', 'migrate = "…"'),
        ('permission denied to create extension "vector"', 'extensions = ["vector"] in [apps.web.database]'),
        ("ModuleNotFoundError: No module named 'yaml'", "the package that has yaml"),
    ],
)
def test_an_error_suggests_its_line(error, fix):
    assert fix in errors.advice_for(APP, error).text


def test_a_login_is_told_from_what_differs_in_every_answer():
    def twice(text):
        return [page(f'<input value="{token}"><p>{text}</p> in {len(token)} ms') for token in ("abc", "wxyz")]

    stranger, known = twice("Log in"), twice("Hello, admin")
    assert pages.workers_with_login(stranger, [known, known]) == [True, True]
    assert pages.workers_with_login(stranger, [known, stranger]) == [True, False]
    assert pages.workers_with_login(stranger, [stranger, stranger]) == [False, False]
    assert pages.workers_with_login(stranger, [[page("Saved."), page("")], known]) is None


def queue_facts(samples, is_idle=True, name="rq:queue:high", is_declared=False):
    queues = Queues(APP)
    lists = ((now, {name: (length, is_declared)} if length else {}) for now, length in samples)
    return [(now, fact.subject) for now, sample in lists for fact in queues.see(sample, is_idle, now)]


def test_a_queue_is_a_fact_when_it_keeps_its_tasks_while_no_process_works():
    assert queue_facts([(0, 1), (3, 2), (6, 2), (9, 3)]) == [(6, "rq:queue:high")]
    assert queue_facts([(0, 3), (3, 2), (6, 2), (7, 0), (9, 1)]) == []
    assert queue_facts([(0, 1), (30, 1), (61, 1)], is_idle=False) == [(61, "rq:queue:high")]


def test_a_list_is_a_queue_by_its_name_or_by_celery():
    assert queue_facts([(0, 1), (9, 2)], name="recent") == queue_facts([(0, 1), (9, 2)], name="queue:failed") == []
    assert queue_facts([(0, 1), (9, 2)], name="high", is_declared=True) == [(9, "high")]


def test_the_app_sees_its_own_origin():
    sent = (("host", "localhost:8642"), ("origin", "http://localhost:8642"), ("referer", "http://localhost:8642/a"))
    assert ORIGINS.to_app(sent) == (("origin", "https://shop.example.com"), ("referer", "https://shop.example.com/a"))


@pytest.mark.parametrize(
    ("name", "value", "local"),
    [
        ("location", "https://shop.example.com/a", "http://localhost:8642/a"),
        ("location", "https://shop.example.com.test/a", "https://shop.example.com.test/a"),
        ("link", r"wss:\/\/shop.example.com", r"ws:\/\/localhost:8642"),
        ("set-cookie", "id=1; Domain=shop.example.com; Secure; HttpOnly", "id=1; HttpOnly"),
        ("set-cookie", "__Host-id=1; Secure", "__Host-id=1; Secure"),
    ],
)
def test_the_browser_stays_at_localhost(name, value, local):
    assert ORIGINS.to_browser(((name, value), ("strict-transport-security", "max-age=1"))) == ((name, local),)


@pytest.mark.parametrize(("kind", "records"), [(1, 1), (28, 0)])
def test_the_name_server_has_ipv4_addresses_alone(kind, records):
    query = b"ID\1\0\0\1\0\0\0\0\0\0\4SMTP\7example\3com\0" + struct.pack(">HH", kind, 1)
    answer = response(query, 0xC6120001)
    assert question(query)[0] == "smtp.example.com"
    assert (answer[:2], answer[7], answer.endswith(bytes([198, 18, 0, 1]))) == (b"ID", records, bool(records))


def test_a_front_page_is_not_judged_as_a_health_page():
    """Without `health` no proxy requests a page, so the front page may use the database."""
    server = Mock()
    asyncio.run(Visits(server, server).check_health(replace(APP, has_health_page=False)))
    assert not server.mock_calls
