"""The page cache, through the real HAProxys and nginx. Each answer of a worker has its request's id in the body."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count
from pathlib import Path

import pytest

from colonnade.components.app.workers import port
from colonnade.components.base.api import drain_script, undrain_script
from colonnade.components.custom_domains.api import ROUTES
from colonnade.components.haproxy.api import RECENT, own_headers, turn_off, turn_on
from colonnade.components.local_proxy.api import GATE_HEADER, SOCKET, gate_password, worker_drains
from colonnade.components.shared.haproxy_admin import BALANCER, admin_command
from tests.golden.running_server import ADDRESS, DOMAIN, RunningServer, running
from tests.golden.test_accepted import root  # noqa: F401
from tests.golden.test_edge_rules import login

pytestmark = pytest.mark.lab

OFFICE, TRUSTED, OTHER = "198.51.100.7", "192.0.2.200", "other.example.com"
PUBLIC = "Cache-Control: public, max-age=60"
SPEC = f"""
balance = {{ trusted = ["{TRUSTED}"], sticky = true }}
apps.api = {{ path = ".", command = "serve", workers = 1, prefix = "/api" }}
apps.my_docs = {{ path = ".", command = "serve", workers = 1, prefix = "/docs", page_cache = true }}
access.admin = {{ path = "/admin", allow = ["{OFFICE}"] }}
access.reports = {{ path = "/reports", users = {{ ada = "ADA", ben = "BEN" }} }}
rate_limits.search = {{ path = "/search", requests = 2, seconds = 3600 }}

[apps.web]
path = "."
command = "serve"
workers = 1
host = ["{DOMAIN}", "{OTHER}"]
custom_domains = "/internal/domains"
health = "/healthz"
static = "."
page_cache = true
page_cache_ignore.cookies = ["_ga*", "a.b"]
page_cache_ignore.headers = ["X-Answer", "X-User", "X-Status", "X-Spaces", "X-Padding", "X-Wait-*", "Auth*"]
"""
CURL = f"curl -sk --resolve {DOMAIN}:443:{ADDRESS}"
NUMBERS = count()


@pytest.fixture(scope="module")
def server(root: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[RunningServer]:  # noqa: F811
    with running(root, tmp_path_factory.mktemp("cache"), SPEC, {"ADA": "ada's", "BEN": "ben's"}) as started:
        for app in ("web", "my_docs"):
            wait_for_instance(started, "a-1b.http", "DOWN", app)
        wait_for_versions(started)
        yield started


@pytest.fixture
def page() -> str:
    """A path that no test has requested yet."""
    return f"/page-{next(NUMBERS)}"


def wait_until(server, condition):
    assert server.succeeds(f"for _ in $(seq 600); do {condition} && exit; sleep 0.1; done; exit 1"), condition


def wait_for_instance(server, name, status, app="web"):
    wait_until(server, f"{admin_command(SOCKET, 'show stat')} | cut -d, -f1,2,18 | grep -qx app-{app},{name},{status}")


def wait_for_versions(server):
    """Waits until the load balancer has the web server's versions of both apps."""
    for app in ("my_docs", "web"):
        own = (
            f"curl -sk -o /dev/null -w '%header{{x-version-{app}}}' -H 'Host: x' https://{ADDRESS}:8443/-/page-versions"
        )
        wait_until(server, f'{admin_command(BALANCER, f"get var proc.version.{app}")} | grep -qF "<$({own})>"')


def is_cached(server, path, *host, **request):
    """Sends a request twice, and returns whether the worker has answered only once."""
    first, second = (server.ask(path, *host, **request) for _ in range(2))
    assert first.body
    return first.body == second.body


def web_app(server):
    return next(app for app in server.design.layout.site.apps if app.name == "web")


def slot_drain(server, slot):
    layout = server.design.layout
    return next(iter(worker_drains(layout, layout.site.by_name["a"], web_app(server), (slot,))))


def test_a_public_page_is_answered_from_the_cache(server, page):
    headers = {"X-Answer": f"{PUBLIC}|X-Request-ID: the app's|Vary: Origin, accept-encoding"}
    miss, hit = server.ask(f"{page}?a=%20", headers=headers), server.ask(f"{page}?a=%20", source="192.0.2.2")
    assert (miss.echo["path"], hit.body) == (f"{page}?a=%20", miss.body)
    assert "age" in hit.headers
    assert len(hit.headers["x-request-id"]) == 36
    for answer in (miss, hit):
        assert answer.headers["vary"] == "Accept-Encoding, Origin"
        assert answer.headers["strict-transport-security"] == "max-age=63072000"
        assert not [name for name in answer.headers if name.startswith("x-colonnade")]
    assert "set-cookie" not in hit.headers
    assert server.succeeds(f"""{RECENT} | grep {hit.headers["x-request-id"]} | grep -q '"<CACHE>".*"{page}".*"web"'""")


@pytest.mark.parametrize("path", ["/a//b/../%63;d?e=/f", "/empty?", "//x", "/" + "long" * 4000], ids=range(4))
def test_the_app_gets_the_path_as_it_was_sent(server, path):
    assert server.ask(path).echo["path"] == path


def test_head_and_conditional_requests_and_http2(server, page):
    server.ask(page, method="HEAD")
    miss = server.ask(page, headers={"X-Answer": f'{PUBLIC}|ETag: "1"'})
    assert "age" not in miss.headers
    head = server.ask(page, method="HEAD")
    assert ("age" in head.headers, head.body) == (True, "")
    assert server.ask(page, headers={"If-None-Match": '"1"'}).status == 304
    request_id = miss.echo["headers"]["x-request-id"]
    assert server.succeeds(f"{CURL} --http2 https://{DOMAIN}{page} | grep -q {request_id}")
    assert server.succeeds(f"""{CURL} --http2 'https://{DOMAIN}{page}?b' | grep -qF '"path": "{page}?b"'""")


@pytest.mark.parametrize(
    ("header", "ada", "ben"),
    [
        ("Cookie", "session=ada", "session=ben"),
        ("Cookie", "colonnade=a; session=ada", "session=ben; colonnade=a"),
        ("Authorization", "Bearer ada", "Bearer ben"),
        ("Cookie", "_ga=1; session=ada", "session=ben;_ga=1"),
        ("Cookie", "x_ga=ada", "axb=ben"),
        ("Cookie", "ada", "_ga=1; ben"),
        *((name, "ada", "ben") for name in ("X-API-Key", "Private-Token", "Cf-Access-Jwt-Assertion", "HX-Request")),
        *((name, "ada", "ben") for name in ("Shop", "Accept-Key", "My-Host", "Tailscale-User-Login")),
    ],
)
def test_two_users_never_see_each_others_page(server, page, header, ada, ben):
    """The app marks even their pages as public."""
    users = {"ada": {header: ada}, "ben": {header: ben}, "a stranger": {}}
    for user, headers in [*users.items()] * 2:
        assert server.ask(page, headers=headers | {"X-User": user}).echo["headers"]["x-user"] == user
    assert is_cached(server, page)


def test_the_cookie_of_sticky_is_no_login(server, page):
    assert is_cached(server, page, headers={"Cookie": "colonnade=a"})


def test_ignored_cookies_reach_no_page_that_is_kept(server, page):
    miss = server.ask(page, headers={"Cookie": "_ga=1; _ga_X1=2; a.b=3"})
    assert "cookie" not in miss.echo["headers"]
    hit = server.ask(page, headers={"Cookie": "_ga=4; colonnade=a"})
    assert (hit.body, hit.headers["cache-status"]) == (miss.body, "colonnade; hit")
    assert "set-cookie" not in server.ask(f"{page}?b", headers={"Cookie": "_ga=4; colonnade=a"}).headers
    for path, method, cookie in ((page, "POST", "_ga=1"), (page, "GET", "_ga=1; id=2"), ("/docs/b", "GET", "_ga=1")):
        assert server.ask(path, method=method, headers={"Cookie": cookie}).echo["headers"]["cookie"] == cookie
    assert not is_cached(server, page, headers={"Cookie": "id=2", "cookie": "_ga=1"})


def test_a_browser_behind_a_cdn_gets_hits(server, page):
    names = "Accept Accept-Language Referer Sec-CH-UA-Mobile Sec-Fetch-Dest Priority CF-Ray CF-Connecting-IP CDN-Loop"
    assert is_cached(server, page, headers=dict.fromkeys(names.split(), "1"))


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, "fwd=miss; stored; ttl=60"),
        ({"X-Answer": "Cache-Control: public,max-age=99999"}, "fwd=miss; stored; ttl=3600"),
        ({"X-API-Key": "1"}, 'fwd=bypass; detail="request has header x-api-key"'),
        ({"Cookie": "id=1"}, 'fwd=bypass; detail="request has a cookie"'),
        ({"X-Answer": "Cache-Control: max-age=60"}, 'fwd=miss; detail="Cache-Control lacks public"'),
        ({"X-Answer": "Cache-Control: public"}, 'fwd=miss; detail="max-age is missing or has passed"'),
        ({"X-Answer": f"{PUBLIC}|Set-Cookie: a=1"}, 'fwd=miss; detail="response sets a cookie"'),
        ({"X-Status": "404"}, 'fwd=miss; detail="status is not 200"'),
    ],
)
def test_an_answer_says_why_it_is_no_hit(server, page, headers, status):
    assert server.ask(page, headers=headers).headers["cache-status"] == f"colonnade; {status}"
    assert "cache-status" not in server.ask("/api/a", headers=headers).headers


def test_a_page_from_the_apps_own_cache_keeps_its_age_and_directives(server, page):
    answer = "Cache-Control: s-maxage=900, public|Cache-Control: max-age=0|Age: 300"
    miss, hit = (server.ask(page, headers={"X-Answer": answer}).headers for _ in range(2))
    assert (miss["age"], miss["cache-status"]) == ("300", "colonnade; fwd=miss; stored; ttl=600")
    assert (hit["cache-status"], int(hit["age"]) // 300) == ("colonnade; hit", 1)
    assert miss["cache-control"] == hit["cache-control"] == "s-maxage=900, public, max-age=0"
    server.ask(f"{page}?old", headers={"X-Answer": "Cache-Control: public, max-age=900|Age: 899"})
    wait_until(server, f"{CURL} -I 'https://{DOMAIN}{page}?old' | grep -q fwd=miss")


def test_a_line_of_the_log_is_json_with_the_host(server):
    server.ask(r'/reports/a\x"\/]', OTHER)
    fields = r'"host":"other.example.com","path":"/reports/a\\x\"\\/]"'
    assert server.succeeds(f"{RECENT} | grep -F '{fields}' | python3 -m json.tool")


def test_a_visitor_can_use_the_post_quantum_key_exchange(server):
    assert server.succeeds(f"{CURL} --curves X25519MLKEM768 -o /dev/null https://{DOMAIN}/")


def test_what_an_access_rule_covers_is_not_cached(server, page):
    ada = login("ada", "ada's")
    assert not is_cached(server, "/reports", headers=ada)
    assert not is_cached(server, page, headers=ada)
    assert not is_cached(server, "/admin", source=OFFICE)
    assert [server.ask(path).status for path in ("/reports", "/admin")] == [401, 403]


@pytest.mark.parametrize("header", ["remote-user", "x-forwarded-user"])
def test_a_trusted_proxy_may_name_a_user(server, page, header):
    for user in ("ada", "ben", None, "ada"):
        request = {"source": TRUSTED, "headers": {header: user}} if user else {}
        assert server.ask(page, **request).echo["headers"].get(header) == user
    assert is_cached(server, page, source=TRUSTED)


@pytest.mark.parametrize(
    ("answer", "is_kept"),
    [
        ("Cache-Control: Public, max-age=0, s-maxage=60", True),
        ("Cache-Control: max-age=60|Cache-Control: public", True),
        (f"{PUBLIC}|Vary: Cookie", True),
        ("X-Nothing: 1", False),
        ("Cache-Control: max-age=60", False),
        ("Cache-Control: s-maxage=60", False),
        ('Cache-Control: public|ETag: "1"', False),
        ("Cache-Control: public, max-age=0", False),
        ("Cache-Control: s-maxage=0, public, max-age=60", False),
        *((f"Cache-Control: {word}, public, max-age=60", False) for word in ("private", "no-store", "No-Cache")),
        ('Cache-Control: public, max-age=60, private="X-User"', False),
        (f"{PUBLIC}|Set-Cookie: session=ada", False),
        (f"{PUBLIC}|Age: 60", False),
        (f"{PUBLIC}|Age: 0", True),
        (f"{PUBLIC}|CDN-Cache-Control: private", False),
        ("Cache-Control: public, s-maxage=60, max-age=0", True),
        *((f"{PUBLIC}|Vary: {names}", False) for names in ("*", "Accept-Language", "X-Key, Origin", "Origin, Accept")),
        (f"{PUBLIC}|Vary: X-Key|Vary: Origin", False),
        ("Cache-Control: max-age=60|X-Colonnade-Page: web", False),
    ],
)
def test_which_answers_are_kept(server, page, answer, is_kept):
    assert is_cached(server, page, headers={"X-Answer": answer}) == is_kept


@pytest.mark.parametrize("status", [206, 301, 404, 500])
def test_only_200_is_kept(server, page, status):
    assert not is_cached(server, page, headers={"X-Status": str(status)})


def test_some_requests_neither_fill_nor_read_the_cache(server):
    layout = server.design.layout
    headers = [
        {GATE_HEADER: f"{gate_password(layout)}:a-1.http"},
        own_headers(layout.site, layout.vault),
        {"User-Agent": "colonnade"},
        {"Range": "bytes=0-1"},
        {"Upgrade": "websocket", "Connection": "upgrade", "Sec-WebSocket-Key": "A" * 22 + "=="},
        {"X-HTTP-Method-Override": "DELETE"},
        {"Origin": "https://a.example", "origin": "https://b.example"},
    ]
    for number, request in enumerate([{"method": "POST"}, *({"headers": own} for own in headers)]):
        path = f"/passed-{number}"
        answers = [server.ask(path, **request), server.ask(path), server.ask(path, **request)]
        assert len({answer.echo["headers"]["x-request-id"] for answer in answers}) == 3, request
        assert server.ask(path).body == answers[1].body


def test_a_request_with_a_body_does_not_fill_the_cache(server, page):
    assert server.ask(page, body="query").echo["size"] == 5
    assert server.succeeds(f"echo query | {CURL} --http2 -X GET -T - -o /dev/null https://{DOMAIN}{page}")
    assert "age" not in server.ask(page).headers


def test_hosts_custom_domains_queries_and_origins_have_their_own_pages(server, page):
    customers = ("ada.example.org", "ben.example.org")
    for name in customers:
        assert server.succeeds(admin_command(BALANCER, f"add map {ROUTES} {name} web"))
    requests = [(page, host, {}) for host in (DOMAIN, OTHER, *customers)]
    requests += [(f"{page}?{query}", DOMAIN, {}) for query in ("a=1", "a=2")]
    requests += [(page, DOMAIN, {"Origin": f"https://{name}"}) for name in customers]
    misses, hits = ([server.ask(path, host, headers=own).body for path, host, own in requests] for _ in range(2))
    assert (len(set(misses)), hits) == (len(requests), misses)
    assert server.succeeds(admin_command(BALANCER, f"del map {ROUTES} {customers[0]}"))
    assert server.ask(page, customers[0]).status == 421


def test_only_who_asks_for_gzip_gets_it(server, page):
    large = {"X-Answer": f"{PUBLIC}|Content-Type: text/plain", "X-Padding": "x" * 2000}
    for is_hit in (False, True):
        for accepted, encoding in (
            ({"Accept-Encoding": "gzip"}, "gzip"),
            ({}, None),
            ({"Accept-Encoding": "br"}, None),
        ):
            headers = server.ask(page, headers=large | accepted).headers
            assert (headers.get("content-encoding"), "age" in headers) == (encoding, is_hit)


@pytest.mark.parametrize(("kilobytes", "is_kept"), [(900, True), (1100, False)])
def test_a_large_page_arrives_whole(server, page, kilobytes, is_kept):
    headers = {"X-Spaces": str(kilobytes * 1024)}
    miss, second = (server.ask(page, headers=headers) for _ in range(2))
    assert (len(second.body), second.body == miss.body) == (len(miss.body), is_kept)
    assert len(miss.body) > kilobytes * 1024


def test_only_the_workers_of_an_app_with_the_key_fill_the_cache(server):
    assert is_cached(server, "/docs/a")
    # The load balancer takes the second path for web's, and nginx for api's.
    for path in ("/api/a", "//api/a", "//docs/a", "/healthz"):
        assert not is_cached(server, path), path
    assert server.succeeds("cd /srv/colonnade/web && mkdir -p current/static && echo 1 >current/static/a.txt")
    answers = [server.ask("/static/a.txt") for _ in range(2)]
    assert [(answer.body, "age" in answer.headers) for answer in answers] == [("1\n", False)] * 2


def test_hits_count_for_rate_limits(server):
    assert is_cached(server, "/search")
    assert server.ask("/search").status == 429


def test_maintenance_hides_cached_pages(server, page):
    assert is_cached(server, page)
    assert server.succeeds(turn_on("web", BALANCER))
    assert server.ask(page).status == 503
    assert server.succeeds(turn_off("web", BALANCER))


def test_a_load_balancer_that_learns_no_versions_stops_using_its_cache(server, page):
    assert is_cached(server, page)
    socket = "/run/colonnade-endpoints/page-versions.sock"
    assert server.succeeds(f"mv {socket} {socket}.away")
    wait_until(server, f"! {CURL} -I https://{DOMAIN}{page} | grep -qi ^age:")
    assert not is_cached(server, page)
    assert server.succeeds(f"mv {socket}.away {socket}")
    wait_until(server, f"{CURL} -I https://{DOMAIN}{page} | grep -qi ^age:")


def test_a_worker_that_fails_its_checks_for_a_while_empties_nothing(server, page):
    before = server.ask(page).body
    chain = "add table inet test; add chain inet test input { type filter hook input priority -1; }"
    refusal = f"{chain}; add rule inet test input tcp dport {port(web_app(server), 1)} reject with tcp reset"
    for change, status in ((refusal, "DOWN"), ("delete table inet test", "UP")):
        assert server.succeeds(f"nft '{change}'")
        wait_for_instance(server, "a-1.http", status)
        wait_for_versions(server)
        assert server.ask(page).body == before


def test_each_step_of_a_generation_empties_the_cache_of_its_app_alone(server, page):
    """The web server gets the drains that every deploy sends. A relay to the first worker stands for the candidate."""
    old, new = slot_drain(server, 0), slot_drain(server, 1)
    web = web_app(server)
    relay = f"socat TCP-LISTEN:{port(web, 1, 1)},fork,reuseaddr TCP:{ADDRESS}:{port(web, 1)}"
    docs = server.ask(f"/docs{page}").body

    def empties(script, instance, status):
        assert is_cached(server, page)
        before = server.ask(page).body
        assert server.succeeds(script)
        wait_for_instance(server, instance, status)
        wait_for_versions(server)
        return server.ask(page).body != before

    assert server.succeeds(drain_script(new, None))
    assert server.succeeds(f"setsid {relay} </dev/null & echo $! >/tmp/relay")
    wait_for_instance(server, "a-1b.http", "DRAIN")
    wait_for_versions(server)
    # The old worker answers this request only after the new worker has taken over.
    late = f"{CURL} -H 'X-Wait-For: /tmp/late' -o /tmp/answer https://{DOMAIN}{page}-late"
    assert server.succeeds(f"mkfifo /tmp/late /tmp/go; {late} & (exec 3>/tmp/late; touch /tmp/here; cat /tmp/go) &")
    wait_until(server, "test -e /tmp/here")
    assert empties(undrain_script(new), "a-1b.http", "UP")
    assert empties(drain_script(old, None), "a-1.http", "DRAIN")
    assert server.succeeds("echo >/tmp/go")
    wait_until(server, "test -s /tmp/answer")
    assert "x-wait-for" not in server.ask(f"{page}-late").echo["headers"]
    # The lease withdraws the new generation, and no command tells the web servers.
    assert is_cached(server, page)
    assert empties("kill -- -$(cat /tmp/relay)", "a-1b.http", "DOWN")
    assert not is_cached(server, page), "a drained worker has filled the cache"
    assert server.succeeds(undrain_script(old))
    wait_for_versions(server)
    assert is_cached(server, page)
    assert server.ask(f"/docs{page}").body == docs
