"""Redirects, access rules and rate limits, through the real HAProxy and nginx."""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Iterator
from pathlib import Path

import pytest

from colonnade.components.haproxy.own_requests import HEADER, own_headers
from colonnade.components.nginx.api import ACCESS_LOG
from tests.golden.running_server import ADDRESS, DOMAIN, RunningServer, running
from tests.golden.test_accepted import root  # noqa: F401
from tests.lab.waiting import until

pytestmark = pytest.mark.lab

OFFICE, OFFICE6, TRUSTED, CDN = "198.51.100.7", "2001:db8:5::7", "192.0.2.200", "192.0.2.250"
STAGING, WWW = "staging.example.com", f"www.{DOMAIN}"
SECRETS = {"ADA": "pässword: with 'signs'", "BEN": "another one\n"}
APPS = f"""
apps.web = {{ path = ".", command = "serve", workers = 1, host = ["{DOMAIN}", "{STAGING}", "*.tenants.example.com"] }}
apps.api = {{ path = ".", command = "serve", workers = 1, host = "api.example.com" }}
apps.manual = {{ path = ".", command = "serve", workers = 1, prefix = "/manual", static = "." }}
"""
RULES = rf"""
balance = {{ trusted = ["{TRUSTED}"] }}
certificates.from = "letsencrypt"
certificates.dns = {{ provider = "cloudflare", secrets.auth_token = "ADA" }}

[redirects]
"{WWW}" = "{DOMAIN}"
"{WWW}/jobs" = "https://jobs.example.org"
"*.old.example.com" = "{DOMAIN}/"
"/pricing.html" = {{ to = "/pricing#plans", status = 302 }}
"/blog/*" = "https://blog.example.com/posts/*"
"/blog/feed" = "/feed?format=rss"
"/en/*" = "/*"
"/caf%E9" = "/café"
"/über uns/*" = "/about/*"
"/a'b\"c $HOME %[src] \\ (.+) }}" = "/d'e\"f $HOME %[src] \\ }}"

[access.admin]
host = "{DOMAIN}"
path = ["/admin", "/api/internal/", "/größe's (1)"]
allow = ["198.51.100.0/24", "2001:db8:5::/48"]
deny = ["198.51.100.66"]

[access.crawlers]
deny = ["192.0.2.176/30"]
deny_agents = ["-f it's (1.0, $HOME)", "ExampleBot"]
public = "/robots.txt"

[access.staging]
host = ["{STAGING}", "*.tenants.example.com"]
allow = ["{OFFICE}"]
users = {{ ada = "ADA" }}
public = "/hooks"

[access.reports]
path = "/reports"
users = {{ ada = "ADA", ben = "BEN" }}

[rate_limits.login]
path = "/login"
methods = ["POST"]
requests = 3
seconds = 3600

[rate_limits.export]
path = "/export"
methods = ["GET"]
requests = 2
seconds = 3600

[rate_limits.search]
path = "/search"
requests = 2
seconds = 3600
"""
BEHIND = """
ssh.allow = ["{office}"]
balance = {{ front = ["{cdn}"], client = "{client}" }}
access.admin = {{ path = "/admin", allow = ["{office}", "{office6}"] }}
rate_limits.login = {{ path = "/login", requests = 1, seconds = 3600 }}
"""


@pytest.fixture(scope="module")
def server(root: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[RunningServer]:  # noqa: F811
    with running(root, tmp_path_factory.mktemp("edge"), APPS + RULES, SECRETS) as started:
        yield started


def login(user: str, password: str) -> dict[str, str]:
    return {"Authorization": f"Basic {b64encode(f'{user}:{password}'.encode()).decode()}"}


@pytest.mark.parametrize(
    ("host", "path", "status", "location"),
    [
        (WWW, "/", 308, f"https://{DOMAIN}/"),
        (WWW.upper() + ":443", "/a%2Fb//c?d=%20&e", 308, f"https://{DOMAIN}/a%2Fb//c?d=%20&e"),
        (WWW, "/admin", 308, f"https://{DOMAIN}/admin"),
        (WWW, "/jobs", 308, "https://jobs.example.org/"),
        ("a.old.example.com", "/page", 308, f"https://{DOMAIN}/"),
        (DOMAIN, "/pricing.html?ref=a", 302, f"https://{DOMAIN}/pricing?ref=a#plans"),
        ("api.example.com", "/pricing.html", 302, "https://api.example.com/pricing#plans"),
        (DOMAIN, "/blog", 308, "https://blog.example.com/posts"),
        (DOMAIN, "/%62log/2020/a%20b?c", 308, "https://blog.example.com/posts/2020/a%20b?c"),
        (DOMAIN, "/blog/feed?a", 308, f"https://{DOMAIN}/feed?format=rss"),
        (DOMAIN, "/caf%e9", 308, f"https://{DOMAIN}/caf%C3%A9"),
        (DOMAIN, "/en//example.org", 308, f"https://{DOMAIN}//example.org"),
        (DOMAIN, "/%C3%bcber%20uns/team", 308, f"https://{DOMAIN}/about/team"),
        (
            DOMAIN,
            "/a'b%22c%20$HOME%20%25[src]%20%5C%20(.+)%20}",
            308,
            f"https://{DOMAIN}/d'e%22f%20$HOME%20%25%5Bsrc%5D%20%5C%20%7D",
        ),
    ],
)
def test_redirect(server: RunningServer, host: str, path: str, status: int, location: str) -> None:
    answer = server.ask(path, host)
    assert (answer.status, answer.headers["location"]) == (status, location)


@pytest.mark.parametrize(
    "path",
    ["/", "/pricingXhtml", "/pricing.html/a", "/blogger", "/administrators", "/docs/admin", "/a//b/../%63;d?e=/admin"],
)
def test_other_paths_reach_the_app_as_they_were_sent(server: RunningServer, path: str) -> None:
    assert server.ask(path).echo["path"] == path


@pytest.mark.parametrize("host", [ADDRESS, f"{ADDRESS}:443"])
def test_a_request_that_names_an_address_is_for_the_domain(server: RunningServer, host: str) -> None:
    assert server.ask("/", host).echo["app"] == "web"


@pytest.mark.parametrize(("host", "status"), [("removed.example.com", 421), (DOMAIN, 200), ("[2001:db8::11]", 200)])
def test_nginx_gives_a_host_that_has_left_the_spec_to_no_app(server: RunningServer, host: str, status: int) -> None:
    curl = f"curl -sk -o /dev/null -w '%{{http_code}}' -H 'Host: {host}' https://{ADDRESS}:8443/"
    assert server.succeeds(f"test $({curl}) = {status}")


def test_a_redirected_host_has_a_certificate(server: RunningServer) -> None:
    assert server.ask("/", WWW, certified=WWW).status == 308


@pytest.mark.parametrize("host", [WWW, STAGING])
def test_challenges_and_health_checks_pass(server: RunningServer, host: str) -> None:
    for connection in ({"to": (ADDRESS, 80), "certified": None}, {}):
        assert server.ask("/.well-known/acme-challenge/abc", host, **connection).body.startswith("abc.")
        assert server.ask("/balancer-health", host, **connection).body == "healthy\n"


@pytest.mark.parametrize(
    "path",
    [
        *("/admin", "/admin/", "/admin/users?a", "/admin?a", "/ADMIN", "/admin.json", "/admin;a=b", "/admin%20"),
        *("//admin", "/%61dmin", "/%2Fadmin", "/./admin", "/x/../admin", "/x/%2e%2e/admin", "/x/..;/admin"),
        *("/admin/../x", "//host/admin", "/x\\..\\admin", "/admin\\users", "/x%0A/../admin"),
        *("/api/internal", "/api//internal/a", "/api;a%2Fb/internal", "/api/x/../internal", "/api%2Finternal"),
        "/gr%C3%B6%C3%9Fe's%20(1)",
    ],
)
def test_a_rule_holds_for_each_spelling_of_its_path(server: RunningServer, path: str) -> None:
    assert server.ask(path).status == 403
    assert server.ask(path, source=OFFICE).echo["path"] == path


@pytest.mark.parametrize(
    ("host", "status"),
    [
        (DOMAIN.upper(), 403),
        (f"{DOMAIN}:443", 403),
        (ADDRESS, 403),
        (f"{DOMAIN}.", 403),
        (f"{DOMAIN}.:443", 403),
        (f"{DOMAIN}..", 421),
        ("api.example.com.", 200),
        ("api.example.com,other", 400),
        (f"{DOMAIN}:a.tenants.example.com", 400),
        ("api.example.com", 200),
    ],
)
def test_a_rule_holds_for_each_spelling_of_its_host(server: RunningServer, host: str, status: int) -> None:
    assert server.ask("/admin", host).status == status


def test_rules_hold_over_http2(server: RunningServer) -> None:
    shown = "-o /dev/null -w '%{http_version} %{http_code}'"
    curl = f"curl -sk --http2 --path-as-is --resolve {DOMAIN}:443:{ADDRESS} {shown}"
    for path, status in (("/", 200), ("//admin", 403), ("/blog/a", 308)):
        assert server.succeeds(f'[ "$({curl} https://{DOMAIN}{path})" = "2 {status}" ]'), path
    for path, status in (("/", 200), ("/admin", 403)):
        assert server.succeeds(f'[ "$({curl} -H "Host: {DOMAIN}." https://{DOMAIN}{path})" = "2 {status}" ]'), path


def test_a_path_that_cannot_be_decoded_is_refused(server: RunningServer) -> None:
    assert server.ask("/admin/%zz").body == "The path is not valid.\n"


def test_addresses(server: RunningServer) -> None:
    assert server.ask("/admin", source=OFFICE6).status == 200
    assert server.ask("/admin", source="2001:db8:6::7").status == 403
    assert server.ask("/admin", source=TRUSTED).status == 403
    assert server.ask("/admin", headers={"X-Forwarded-For": OFFICE}).status == 403


@pytest.mark.parametrize("host", [STAGING, "a.tenants.example.com"])
def test_a_password_or_an_address(server: RunningServer, host: str) -> None:
    asked = server.ask("/", host)
    assert (asked.status, asked.headers["www-authenticate"]) == (401, 'Basic realm="staging", charset="UTF-8"')
    for wrong in (login("ada", ""), login("ada", "wrong"), login("ben", "another one"), {"Authorization": "Basic !"}):
        assert server.ask("/", host, headers=wrong).status == 401
    assert server.ask("/", host, headers=login("ada", SECRETS["ADA"])).status == 200
    assert server.ask("/", host, source=OFFICE).status == 200


def test_every_rule_that_covers_a_request_must_let_it_pass(server: RunningServer) -> None:
    ben = login("ben", "another one")
    assert server.ask("/reports", headers=ben).status == 200
    assert server.ask("/reports", STAGING, headers=ben).status == 401
    assert server.ask("/reports", STAGING, source=OFFICE).status == 401
    assert server.ask("/reports", STAGING, headers=login("ada", SECRETS["ADA"])).status == 200


def test_apps_get_their_own_logins_and_none_of_the_rules(server: RunningServer) -> None:
    for path in ("/reports", "/"):
        assert "authorization" not in server.ask(path, headers=login("ada", SECRETS["ADA"])).echo["headers"]
    own = login("carl", "of the app")
    assert server.ask("/", headers=own).echo["headers"]["authorization"] == own["Authorization"]


def test_a_public_path_opens_nothing_else(server: RunningServer) -> None:
    assert server.ask("/hooks/stripe", STAGING, method="POST").status == 200
    for path in ("/hooks/../", "/hooks/%2e%2e/", "/hooks/..;/", "/hooksmith", "/hooks.json", "/a/../hooks"):
        assert server.ask(path, STAGING).status == 401, path


def test_no_rule_applies_to_requests_of_colonnade(server: RunningServer) -> None:
    own = own_headers(server.design.layout.site, server.design.layout.vault)
    for host, path in ((STAGING, "/"), (DOMAIN, "/admin"), (DOMAIN, "/blog"), *[(DOMAIN, "/search")] * 3):
        assert HEADER.lower() not in server.ask(path, host, headers=own).echo["headers"]
    assert server.ask("/admin", headers={HEADER: "wrong"}).status == 403


def test_a_rate_limit_counts_its_own_requests_of_each_address(server: RunningServer) -> None:
    def post(path: str, source: str) -> int:
        return server.ask(path, source=source, method="POST").status

    paths = ("/login", "//login", "/%6Cogin/", "/login")
    assert [post(path, "192.0.2.10") for path in paths] == [200, 200, 200, 429]
    assert server.ask("/login", source="192.0.2.10", method="POST").headers["retry-after"] == "3600"
    assert server.ask("/login", source="192.0.2.10").status == post("/", "192.0.2.10") == 200
    assert [post("/search", "192.0.2.10") for _ in range(3)] == [200, 200, 429]
    assert post("/login", "192.0.2.11") == 200
    assert [post("/search", TRUSTED) for _ in range(3)] == [200, 200, 200]
    sources = ("2001:db8:7::1", "2001:db8:7::2", "2001:db8:7::3", "2001:db8:7:1::1")
    assert [post("/search", source) for source in sources] == [200, 200, 429, 200]


def test_a_rate_limit_for_get_counts_head(server: RunningServer) -> None:
    methods = ("HEAD", "GET", "POST", "HEAD")
    assert [server.ask("/export", method=method).status for method in methods] == [200, 200, 200, 429]


@pytest.mark.parametrize(
    ("path", "target"),
    [
        *(("/manual/hand-over", target) for target in ("/admin", "//admin", "/%61dmin", "/reports?a", "@again-web")),
        *(("/hand-over", target) for target in ("/manual", "/%6Danual/a", "/manual/static/a.css", "@again-manual")),
    ],
)
def test_an_app_cannot_hand_a_request_to_another_app(server: RunningServer, path: str, target: str) -> None:
    assert server.ask(path, headers={"X-Redirect": target}).status == 403


@pytest.mark.parametrize("target", ["/manual/../admin", "/manual/%2e%2e/admin"])
def test_nor_through_its_own_prefix(server: RunningServer, target: str) -> None:
    assert server.ask("/manual/hand-over", headers={"X-Redirect": target}).status == 404


def test_an_app_can_hand_a_request_to_itself(server: RunningServer) -> None:
    echo = server.ask("/manual/hand-over", headers={"X-Redirect": "/manual/page"}).echo
    assert (echo["app"], echo["path"]) == ("manual", "/manual/page")


def test_both_proxies_log_the_app(server: RunningServer) -> None:
    server.ask("/manual/logged")
    lines = "echo show events requests | timeout 2 socat stdio /run/haproxy/admin.sock"
    for log in (lines, "sleep 1; cat /var/log/colonnade-nginx/access.log"):
        assert server.succeeds(f"""({log}) | grep -q '/manual/logged.*"app":"manual"'""")


def test_the_log_names_the_rule(server: RunningServer) -> None:
    server.ask("/admin/logged")
    lines = "echo show events requests | timeout 2 socat stdio /run/haproxy/admin.sock"
    assert server.succeeds(f"""{lines} | grep -q '/admin/logged.*"cause":"access.admin"'""")


@pytest.mark.parametrize("client", ["X-Forwarded-For", "proxy"])
def test_behind_a_proxy_the_visitors_address_counts(root: Path, tmp_path: Path, client: str) -> None:  # noqa: F811
    rules = BEHIND.format(office=OFFICE, office6=OFFICE6, cdn=CDN, client=client)
    with running(root, tmp_path, APPS + rules, {}) as server:

        def through(path: str, visitor: str) -> tuple[int, str]:
            ends = f"TCP6 {visitor} ::1" if ":" in visitor else f"TCP4 {visitor} {ADDRESS}"
            preface = f"PROXY {ends} 1000 443\r\n" if client == "proxy" else ""
            headers = {"X-Forwarded-For": f"{OFFICE}, {visitor}"}
            answer = server.ask(path, source=CDN, preface=preface, headers=headers)
            return answer.status, answer.headers["cache-control"]

        assert through("/admin", OFFICE) == through("/admin", OFFICE6) == (200, "private, max-age=60")
        assert through("/admin", "192.0.2.1") == (403, "no-store")
        assert through("/", "192.0.2.1") == (200, "public, max-age=60")
        assert [through("/login", f"192.0.2.{host}")[0] for host in (1, 2, 1)] == [200, 200, 429]


@pytest.mark.parametrize(
    ("source", "agent", "path", "status"),
    [
        ("192.0.2.177", "Firefox", "/", 403),
        (OFFICE, "Mozilla/5.0 (KHTML, like Gecko; examplebot/2.1)", "/", 403),
        (OFFICE, "a -f it's (1.0, $HOME)", "/", 403),
        (OFFICE, "a -f it's (1x0, $HOME)", "/", 200),
        (OFFICE, "ExampleBot", "/robots.txt", 200),
        (OFFICE, "ExampleBot", "/robots.txt/../page", 403),
        ("198.51.100.66", "Firefox", "/admin", 403),
        ("198.51.100.66", "Firefox", "/", 200),
    ],
)
def test_denied_networks_and_user_agents_are_refused(server, source, agent, path, status):
    assert server.ask(path, source=source, headers={"User-Agent": agent}).status == status


def test_the_access_log_has_the_beginning_of_the_user_agent(server):
    assert server.ask("/", headers={"User-Agent": "x" * 3000}).status == 200
    until(lambda: server.succeeds(f"""grep -qE '"agent":"x{{200}}"' {ACCESS_LOG.path}"""), "no such line", 30)
