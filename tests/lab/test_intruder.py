"""An intruder in one app of a site with two, on servers that have every role: each door is tried, each is shut.

And a stranger from outside, with an address that nobody trusts.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterator

import pytest

from colonnade.model.layout import Certificate
from tests.lab.conftest import standing
from tests.lab.intruder import certificates
from tests.lab.intruder.attempt import Attempt
from tests.lab.intruder.catalogue import ATTEMPTS
from tests.lab.machines import on
from tests.lab.moved_addresses import holders
from tests.lab.probing import add_probe
from tests.lab.sites import LabSite, copied
from tests.lab.stranger import stranger
from tests.sites import designed

# In the range that clouds use, and no cloud's own: only the test's stand-in can answer there.
METADATA = "169.254.77.1"
FORGED = (
    *("X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Port", "X-Forwarded-Prefix", "Forwarded", "X-Request-ID"),
    *("X-Real-IP", "X-Client-IP", "True-Client-IP", "CF-Connecting-IP", "X-Original-URL", "X-Rewrite-URL"),
    # A browser's own, and none of a proxy's: it arrives.
    "X-Requested-With",
)

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


@pytest.fixture(scope="module")
def pair(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    copy = copied("pair", tmp_path_factory.mktemp("intruder"))
    add_probe(copy)
    with standing(copy) as site:
        yield site


def as_app(site: LabSite, script: str, app: str = "web") -> str:
    """What the script prints, run as the app's account with its environment and its confinement."""
    done = site.run("exec", "-e", "lab", "--app", app, "--on", "a", "--", "sh", "-c", script, check=False, timeout=60)
    return done.stdout + done.stderr


@pytest.mark.parametrize("attempt", ATTEMPTS, ids=lambda attempt: attempt.name)
def test_the_door_is_shut(pair: LabSite, attempt: Attempt) -> None:
    output = as_app(pair, attempt.script)
    assert re.search(attempt.refused, output), output


def test_the_clouds_credentials_are_out_of_reach(pair: LabSite) -> None:
    """Something answers at a link-local address, as in a cloud, and root on the server gets it."""
    ask = f"curl -sS -m 5 http://{METADATA}/"
    with stranger(pair) as cloud:
        cloud.ip("address", "add", f"{METADATA}/32", "dev", "eth0")
        on(pair, "a", f"ip route replace {METADATA} dev host0")
        try:
            with cloud.running(sys.executable, "-m", "http.server", "80", "--bind", METADATA):
                assert "Directory listing" in on(pair, "a", f"{ask} --retry 30 --retry-delay 1 --retry-connrefused")
                assert re.search(r"\(7\) Failed to connect", as_app(pair, ask))
        finally:
            on(pair, "a", f"ip route delete {METADATA}")


def test_what_a_visitor_claims_to_be_does_not_reach_the_application(pair: LabSite) -> None:
    forged = dict.fromkeys(FORGED, "203.0.113.66")
    options = [word for name, value in forged.items() for word in ("-H", f"{name}: {value}")]
    with stranger(pair) as visitor:
        seen = dict(json.loads(visitor.curl(pair, "https://pair.example.com/probe", *options).stdout)["headers"])
    assert seen["x-forwarded-for"] == visitor.address
    assert [name for name, value in seen.items() if "203.0.113.66" in value] == ["x-requested-with"]


def test_port_80_leads_to_the_sites_own_names_alone(pair: LabSite) -> None:
    with stranger(pair) as visitor:
        own = visitor.curl(pair, "http://pair.example.com/page?a=b", "-i").stdout
        other = visitor.curl(pair, "http://pair.example.com/", "-i", "-H", "Host: evil.example").stdout
    assert "location: https://pair.example.com/page?a=b" in own
    assert other.startswith("HTTP/1.1 421 ")
    assert "evil" not in other


@pytest.mark.parametrize("addresses", [1, 24], ids=["one address", "many addresses"])
def test_a_flood_of_silent_connections_costs_its_sender(pair: LabSite, addresses: int) -> None:
    """Other visitors are answered, and the virtual address stays where it is."""
    network = pair.network
    virtual = network.vip(0)
    with stranger(pair) as visitor, stranger(pair, 1) as sender:
        more = [f"{network.prefix}.{rank}" for rank in range(217, 216 + addresses)]
        for address in more:
            sender.ip("address", "add", f"{address}/24", "dev", "eth0")
        before = holders(pair, virtual, ("a", "b", "c"))
        with sender.flooding(virtual, 443, 10_300, *more):
            answers = [visitor.curl(pair, "https://pair.example.com/healthz") for _ in range(30)]
            assert holders(pair, virtual, ("a", "b", "c")) == before
    assert [answer.stderr for answer in answers if answer.stdout != "ok\n"] == []


@pytest.mark.parametrize(
    "client", [None, *designed("pair").layout.certificates_on["a"]], ids=lambda c: c and c.component
)
def test_a_certificate_opens_its_own_doors_alone(pair: LabSite, client: Certificate | None) -> None:
    """Root on `a` can read every key there: what each of them is good for on `b`, where no firewall is between."""
    layout = designed("pair").layout
    output = on(pair, "a", certificates.script(layout, "b", client))
    assert certificates.accepted(output) == certificates.expected(layout, "b", client)


def test_a_release_has_no_private_files_and_nginx_reads_no_code(pair: LabSite) -> None:
    folder = pair.spec.parent.parent / "guestbook"
    (folder / ".env").write_text("STRIPE_KEY=sk_live\n")
    (folder / "db.sqlite3").write_text("SQLite format 3\0")
    (folder / "released.txt").write_text("new\n")
    assert "not shipped, since they look private: .env, db.sqlite3" in pair.run("deploy", "-e", "lab").stderr
    files = as_app(pair, "ls -A").split()
    assert "released.txt" in files and not {".env", "db.sqlite3"} & {*files}
    current = "/srv/colonnade/web/current"
    on(pair, "a", f"runuser -u www-data -- cat {current}/static/style.css")
    assert "Permission denied" in on(pair, "a", f"runuser -u www-data -- ls {current}/app 2>&1 || true")
