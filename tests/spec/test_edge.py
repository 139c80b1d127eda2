"""Redirects, access rules, rate limits and private apps: what the spec refuses, and what follows from it."""

from __future__ import annotations

from dataclasses import replace

import pytest

from colonnade.components.app.environment import environment, placeholders
from colonnade.components.haproxy.logins import LOGINS
from colonnade.components.haproxy.own_requests import own_headers
from colonnade.drill.site_load import load as drill_load
from colonnade.errors import UserError
from colonnade.model.resources import File, Unit
from colonnade.observe.dns_records import dns_records
from colonnade.spec import load
from colonnade.spec.secrets.store import require_secrets
from tests.sites import VAULT, design_of, file_of
from tests.spec.conftest import ALL, APP, HEAD, Loads, Write

SITE = HEAD + ALL + APP
WWW = '[redirects]\n"www.shop.example.com" = "shop.example.com"\n'
ADMIN = '[access.admin]\npath = "/admin"\nusers = { ada = "ADA" }\n'
PRIVATE = '[apps.stock]\npath = "."\ncommand = "serve"\nprivate = true\n'


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ('[redirects]\n"/old?a=b" = "/new"', "a path without a query"),
        ('[redirects]\n"/old*" = "/new"', "a path without a query"),
        ('[redirects]\n"/old" = "new"', '"new" is no host name'),
        pytest.param(f'[redirects]\n"/old" = "/{"a" * 2099}"', "2,100 characters: expected fewer than", id="long"),
        ('[redirects]\n"/old" = "//example.org"', "expected a path, a host name"),
        ('[redirects]\n"/old" = "/new/*"', "only the target ends in /*"),
        ('[redirects]\n"/old" = "/new\\nline"', "expected"),
        ('[redirects]\n"/docs/*" = "/docs/v2/*"', "never ends: shop.example.com/docs → shop.example.com/docs/v2 →"),
        ('[redirects]\n"/*" = "shop.example.com"', "never ends"),
        (WWW + '"shop.example.com" = "www.shop.example.com"', "never ends"),
        (WWW + '"https://www.shop.example.com/*" = "example.org"', 'is the same as "www.shop.example.com"'),
        ('[redirects]\n"old.example.com/a" = "/b"', "no app has the host old.example.com"),
        ('[access.admin]\npath = "/admin"', "nobody may pass"),
        ('[access.admin]\npath = "/admin/*"\nallow = ["10.0.0.1"]', 'a path without * or a query, like "/admin"'),
        ('[access.admin]\nusers = { "a:b" = "ADA" }', "expected a name of letters"),
        (ADMIN + 'public = "/"', "leaves every path open"),
        (ADMIN + 'host = "shop.example.org"', "no app has the host shop.example.org"),
        (WWW + ADMIN + 'host = "www.shop.example.com"', "is redirected before this applies"),
        ('[rate_limits.login]\npath = "/login"', "rate_limits.login.requests: missing"),
        (PRIVATE + 'host = "stock.example.com"', "a private app has an address of its own"),
        (PRIVATE + "page_cache = true", "calls to a private app pass no load balancer"),
        ('[apps.web.env]\nSTOCK = "${WEB_PRIVATE_URL}"', "there is no WEB_PRIVATE_URL to refer to"),
    ],
)
def test_refused(loads: Loads, text: str, problem: str) -> None:
    with pytest.raises(UserError) as caught:
        loads(SITE + text)
    assert problem in caught.value.problem
    assert caught.value.hint


def test_redirects_may_follow_each_other_and_leave_the_site(loads: Loads) -> None:
    more = '"/a" = "/b"\n"/b" = "/b/"\n"/docs/*" = "docs.example.org/docs/*"\n'
    assert len(loads(SITE + WWW + more).site.edge.redirects) == 4


def test_a_redirected_host_needs_dns_and_a_private_app_does_not(loads: Loads) -> None:
    site = replace(loads(SITE + WWW + PRIVATE).site, vips=())
    assert {name for name, _, _ in dns_records(site)} == {"shop.example.com", "www.shop.example.com"}


def test_an_environment_removes_a_redirect_and_adds_a_password(write: Write) -> None:
    write('domain = "staging.example.com"\n[redirects]\n"www.shop.example.com" = false\n' + ADMIN, "colonnade.a.toml")
    site = load(write(SITE + WWW), "a").site
    assert (site.names, [rule.name for rule in site.edge.access]) == (("staging.example.com",), ["admin"])


def test_a_password_must_be_set(loads: Loads) -> None:
    with pytest.raises(UserError, match=r"access\.admin\.users\.ada: the secret ADA is not set"):
        require_secrets(loads(SITE + ADMIN), VAULT)


def test_servers_get_no_password_and_a_new_one_reloads_haproxy(loads: Loads) -> None:
    site = loads(SITE + ADMIN).site
    first, second = (design_of(site, replace(VAULT, values=(("ADA", word),))) for word in ("sesame", "another"))
    (own,) = own_headers(site, VAULT).values()
    files = [file for _, file in first.servers["a"].all(File)]
    assert [file.path for file in files if "sesame" in file.content or own in file.content] == []
    assert [file.secret for file in files if file.path == LOGINS] == [True]
    assert file_of(first, "a", LOGINS) != file_of(second, "a", LOGINS)
    assert [unit.name for _, unit in first.servers["a"].all(Unit) if LOGINS in unit.reload_on] == ["haproxy.service"]


def test_each_request_of_a_drill_is_known_as_colonnades_own(loads: Loads) -> None:
    drill = '[apps.web.drill]\nwrite = "/new"\nbody = "{}"\nsession = "/visits"\n'
    site = loads(SITE + drill + ADMIN).site
    own = own_headers(site, VAULT)
    made = drill_load(site, site.apps[0], VAULT.ca_cert, 0.0, 1, own)
    assert {request.headers for request in (*made.streams, *made.visitors[0].steps)} == {tuple(own.items())}
    assert own
    assert own_headers(loads(SITE).site, VAULT) == {}


def test_a_variable_can_refer_to_a_private_app(loads: Loads) -> None:
    site = loads(SITE + '[apps.web.env]\nSTOCK = "${STOCK_PRIVATE_URL}/v1"\n' + PRIVATE).site
    variables = dict(environment(design_of(site).layout, site.apps[0]))
    assert variables["STOCK"] == f"{variables['STOCK_PRIVATE_URL']}/v1"
    assert variables["STOCK"] in placeholders(site.apps[0])


def test_app_servers_reach_nginx_only_for_private_apps(loads: Loads) -> None:
    servers = '[servers]\nlb = { l = "10.0.0.2" }\nweb = { w = "10.0.0.3" }\napp = { a = "10.0.0.4" }\n'
    servers += 'db = { d = "10.0.0.5", e = "10.0.0.6", f = "10.0.0.7" }\n'
    for more, is_open in (("", False), (PRIVATE, True)):
        rules = file_of(design_of(loads(HEAD + servers + APP + more).site), "w", "/etc/nftables.conf")
        assert any("8443" in line and "10.0.0.4" in line for line in rules.splitlines()) is is_open


@pytest.mark.parametrize(
    ("more", "is_open"),
    [
        ('host = "shop.example.com"', True),
        ("", False),
        ('host = ["shop.example.com", "alias.example.com"]', False),
        ('host = "shop.example.com"\n[access.others]\npath = ["/admin", "/other"]\nallow = ["192.0.2.1"]', False),
        ('host = "shop.example.com"\n[access.other]\npath = "/other"\nallow = ["192.0.2.1"]', True),
    ],
)
def test_a_rule_for_only_some_hosts_of_an_app_gets_a_warning(loads: Loads, more: str, is_open: bool) -> None:
    notes = loads(f'{SITE}host = ["shop.example.com", "alias.example.com"]\n{ADMIN}{more}\n').notes
    warnings = [note.text.partition(",")[0] for note in notes if "does not cover" in note.text]
    assert warnings == (["access.admin does not cover alias.example.com"] if is_open else [])
