"""Names that apps list, from their first request to their removal. Each test goes on with the names so far."""

import subprocess

import pytest

from tests.lab.certificates.visits import await_true
from tests.lab.custom_domains.visitor import DOMAIN, HOSTS, PATIENCE, customer
from tests.lab.machines import lost, on

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]

ADA, BEN, *_ = NAMES = [customer(label) for label in ("ada", "ben", "cy", "di", "eve", "flo")]
WRITER, LATE = customer("writer"), customer("late")
# The lab's name server has this name for itself, and refuses to answer for the other.
ELSEWHERE, BROKEN = f"ns.{DOMAIN}", "shop.example.org"
WORKER = "echo show info | socat stdio /run/haproxy/admin.sock | grep ^Pid"


def test_a_listed_name_gets_one_certificate_and_reaches_its_app_without_a_reload(site, visitor):
    workers = [on(site, server, WORKER) for server in visitor.balancers]
    assert visitor.ask(ADA).status == 421
    assert visitor.state("web", ADA) == {"state": "unknown"}
    visitor.set_list("web", [BROKEN, ELSEWHERE, *NAMES])
    visitor.set_list("blog", [f"{WRITER.upper()}."])
    for app, name in (("blog", WRITER), *(("web", name) for name in NAMES)):
        visitor.await_state(app, name, "active")
        assert len(visitor.serials(name)) == 1
        assert visitor.ask(f"{name.upper()}:443", "/a?b").json == {"app": app, "host": name, "path": "/a?b"}
    assert visitor.state("blog", f"{WRITER.upper()}.")["state"] == "active"
    assert visitor.ask(f"{WRITER}.").json == {"app": "blog", "host": WRITER, "path": "/"}
    assert visitor.ask(ADA, "/a", port=80).location == f"https://{ADA}/a"
    http2 = ["curl", "-sk", "--noproxy", "*", "--http2", "--resolve", f"{WRITER}:443:{visitor.address}"]
    assert f'"blog", "host": "{WRITER}"' in subprocess.check_output([*http2, f"https://{WRITER}/"], text=True)
    assert [on(site, server, WORKER) for server in visitor.balancers] == workers


def test_unknown_names_and_broken_dns_cause_no_order_and_leave_the_site_healthy(site, visitor):
    for host in (customer("stranger"), f"below.{ADA}", f"web.custom.{site.name}.internal"):
        assert (visitor.ask(host).status, visitor.ask(host, port=80).status) == (421, 421)
    visitor.await_state("web", ELSEWHERE, "pending", f"leads elsewhere: expected {visitor.address}")
    visitor.await_state("web", BROKEN, "pending", "DNS")
    visitor.await_summary("web", "6 of 8 active")
    printed = site.run("status", "-e", "lab").stdout
    assert f"{site.name} is serving" in printed
    assert f"{ELSEWHERE} is pending: its A record leads elsewhere" in printed
    assert visitor.orders() == dict.fromkeys([*NAMES, WRITER], 1)


def test_a_name_takes_nothing_from_the_site_or_from_another_app(visitor):
    visitor.set_list("blog", [WRITER, DOMAIN, ADA, "a.example.org blog\nb.example.org", "*.example.org", 7])
    visitor.await_state("blog", ADA, "refused", "another app has this name")
    visitor.await_state("blog", DOMAIN, "refused", "the site has this name")
    visitor.await_state("blog", "*.example.org", "refused", "expected a host name")
    assert [visitor.ask(host).json["app"] for host in (DOMAIN, ADA)] == ["web", "web"]
    assert [visitor.ask(f"{label}.example.org").status for label in "ab"] == [421, 421]
    assert visitor.state("web", ADA)["state"] == "active"
    assert visitor.state("web", WRITER) == {"state": "unknown"}


def test_no_visitor_gets_the_list(visitor):
    spellings = (
        *("/internal/domains", "/internal/domains/", "/internal/domains?a", "/internal/domains.json"),
        *("/INTERNAL/Domains", "/%69nternal/domains", "/internal%2Fdomains", "//internal/domains"),
        *("/internal//domains", "/internal/./domains", "/x/../internal/domains", "/internal;a/domains"),
        *("/internal\\domains", "/-/domains/../../internal/domains"),
    )
    for host in (*HOSTS.values(), ADA, f"{WRITER.upper()}:443", visitor.address):
        assert {path: visitor.ask(host, path).status for path in spellings} == dict.fromkeys(spellings, 403)
    assert visitor.ask(ADA, f"https://{ADA}/internal/domains").status == 403
    assert visitor.ask(DOMAIN, headers=f"X-Forwarded-Host: {WRITER}\r\n").json["host"] == DOMAIN
    assert visitor.ask(ADA, headers=f"X-Forwarded-Host: {WRITER}\r\n").json["host"] == ADA


def test_the_rules_and_the_maintenance_page_of_an_app_hold_on_its_names(site, visitor):
    assert visitor.ask(ADA, "/old").location == f"https://{ADA}/new"
    assert [visitor.ask(host, "/admin").status for host in (ADA, WRITER)] == [403, 200]
    site.run("maintenance", "on", "-e", "lab", "--app", "web")
    # From a server: no limit counts this computer, and it gets no maintenance page.
    status = "curl -sk -o /dev/null -w '%{{http_code}} ' -H 'Host: {}' https://" + visitor.address + "{}"
    assert on(site, "a", "; ".join(status.format(name, "/page") for name in (ADA, WRITER))) == "503 200 "
    site.run("maintenance", "off", "-e", "lab", "--app", "web")
    assert on(site, "a", "; ".join(status.format(name, "/login") for name in (ADA, BEN, WRITER))) == "200 429 200 "


@pytest.mark.parametrize(
    ("entries", "status", "words"),
    [([], 500, "its status is 500"), ([], 200, "lacks 8 of 8 names"), ([ADA, BEN], 200, "lacks 6 of 8 names")],
    ids=["failed", "empty", "short"],
)
def test_a_doubtful_list_removes_nothing(visitor, entries, status, words):
    visitor.set_list("web", entries, status)
    visitor.await_summary("web", words)
    assert all(len(visitor.serials(name)) == 1 for name in NAMES)


def test_doctor_and_the_metrics_warn_of_a_doubtful_list(site):
    said = site.run("doctor", "-e", "lab", check=False)
    assert said.returncode == 1 and "6 custom domains of web will be removed" in said.stdout, said
    metrics = on(site, "lb1", "runuser -u prometheus -- cat /var/lib/colonnade-metrics/custom_domains.prom")
    assert 'colonnade_custom_domains_leaving{app="web"} 6' in metrics


def test_one_name_leaves_and_comes_back_with_its_certificate(visitor):
    serials = visitor.serials(BEN)
    visitor.set_list("web", [BROKEN, ELSEWHERE, *(name for name in NAMES if name != BEN)])
    visitor.await_summary("web", "5 of 7 active")
    for address in visitor.balancers.values():
        assert visitor.ask(BEN, address=address).status == 421
        assert "CERTIFICATE_VERIFY_FAILED" in visitor.ask(BEN, address=address, verify=True).body
    visitor.set_list("web", [BROKEN, ELSEWHERE, *NAMES])
    visitor.await_state("web", BEN, "active")
    assert visitor.serials(BEN) == serials


def test_more_than_a_thousand_names_are_refused(visitor):
    crowd = [f"shop{number}.example.org" for number in range(1000)]
    visitor.set_list("web", [BROKEN, ELSEWHERE, *NAMES, *crowd])
    visitor.await_state("web", crowd[991], "refused", "the site has 1,000 custom domains")
    assert (visitor.ask(crowd[990]).json["app"], visitor.ask(crowd[991]).status) == ("web", 421)
    visitor.set_list("web", [BROKEN, ELSEWHERE, *NAMES, *crowd[:900]])
    visitor.await_summary("web", "6 of 908 active")


def test_names_outlast_a_reload_and_a_restart_of_haproxy(site, visitor):
    serials = {name: visitor.serials(name) for name in NAMES}
    on(site, "lb2", "systemctl stop colonnade-custom-domains")
    for action in ("reload", "restart"):
        on(site, "lb2", f"systemctl {action} haproxy")
        await_true(lambda: visitor.ask(DOMAIN, address=visitor.balancers["lb2"]).status == 200, PATIENCE)
        assert {name: visitor.serials(name) for name in NAMES} == serials
    on(site, "lb2", "systemctl start colonnade-custom-domains")


def test_under_load_a_lost_load_balancer_loses_no_certificate_and_a_new_one_gets_all(site, visitor):
    serials = {name: visitor.serials(name) for name in (*NAMES, WRITER)}
    # The first load balancer is the leader, and has the address.
    await_true(lambda: site.holder() == "lb1", PATIENCE)
    with visitor.load(list(serials)) as answers:
        with lost(site, "lb1"):
            visitor.set_list("blog", [WRITER, LATE])
            visitor.await_state("blog", LATE, "active")
            serials[LATE] = visitor.serials(LATE, ["lb2"])
        # So the new load balancer can learn the names only from the others.
        for app in HOSTS:
            visitor.set_list(app, [], 503)
        site.run("scale", "lb=3", "-e", "lab", "--yes")
        assert {name: visitor.serials(name) for name in serials} == serials
    assert {answer.serial for answer in answers if answer.status == 200} <= set().union(*serials.values())
    # Only the requests in flight at the crash may fail, and none for its name or its certificate.
    failures = [answer for answer in answers if answer.status != 200]
    assert len(failures) <= 2 < len(answers), failures
    assert [answer for answer in failures if answer.status or "CERTIFICATE" in answer.body] == []
    first_start = "stat -c %Y /var/lib/colonnade-domains/*.pem /etc/haproxy/haproxy.cfg"
    *copied, configured = map(int, on(site, "lb3", first_start).split())
    assert len(copied) == len(serials)
    assert max(copied) <= configured
    assert set(visitor.orders().values()) == {1}


def test_without_the_key_an_app_loses_its_names_and_the_other_app_keeps_its_own(site, visitor):
    site.spec.write_text(site.spec.read_text().replace('custom_domains = "/internal/domains"\n', "", 1))
    with visitor.load([WRITER]) as answers:
        site.run("apply", "-e", "lab", "--yes")
    assert {answer.status for answer in answers} == {200}
    assert {visitor.ask(ADA, address=address).status for address in visitor.balancers.values()} == {421}
