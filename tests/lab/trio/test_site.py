"""Three real machines with every role each: any one of them may be lost."""

from __future__ import annotations

import json

import pytest

from colonnade.drill.fault.inject import injected_fault
from colonnade.errors import UserError
from tests.lab.bench import bench, done
from tests.lab.connections import complete
from tests.lab.exposure import exposures, too_high
from tests.lab.firing import fired, impatient, over
from tests.lab.machines import lost, on
from tests.lab.receivers import ALERTS, HTTP, SMTP, receiving
from tests.lab.rented import USER, rented
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


ASK = "curl -sf --cacert {tls}/ca.crt --cert {tls}/server.crt --key {tls}/server.key https://{server}:9090{path}"


def test_a_lost_server_is_one_message_and_so_is_its_return(trio: LabSite) -> None:
    """Through a real mail server and a real webhook, from three monitors of which one is lost with the server.

    The first test: what others break has alerts for minutes."""
    host = trio.network.gateway
    trio.spec.write_text(trio.spec.read_text() + ALERTS.format(host=host))
    trio.run("apply", "-e", "lab", "--yes")
    trio.await_verdict()
    assert targets_down(trio) == []
    with receiving(host, SMTP, HTTP) as received:
        with lost(trio, "c"):
            received.await_all(lambda seen: bool(seen.mails and seen.posts), 120)
        received.await_all(lambda seen: len(seen.mails) > 1 and len(seen.posts) > 1, 300)
    assert received.subjects() == [f"[{trio.name}] c is lost", f"[{trio.name}] over: c is lost"]
    assert received.alerts("firing") == received.alerts("resolved") == [("ServerDown", "c")]
    text = received.text_of(f"[{trio.name}] c is lost")
    assert "The site serves. database: can lose 0 more" in text or "The site serves. etcd: can lose 0 more" in text


def targets_down(trio: LabSite) -> list[str]:
    """Every target of every component answers over TLS."""
    tls = "/etc/colonnade/tls/monitor"
    ask = ASK.format(tls=tls, server="a", path="'/api/v1/query?query=up'")
    found = json.loads(on(trio, "a", ask))["data"]["result"]
    assert len(found) > 30
    return [each["metric"]["instance"] for each in found if each["value"][1] != "1"]


def test_alertmanagers_that_do_not_hear_each_other_are_an_alert(trio: LabSite) -> None:
    apart = {"AlertmanagersApart"}

    async def work() -> None:
        async with bench(trio) as own:
            async with injected_fault(own.breaker, own.fault("alertmanager", "stop", "c"), 300):
                await fired(own, "a", apart, 280)
            await over(own, "a", apart, 120)

    trio.await_verdict()
    with impatient(trio, "a"):
        done(work())
    trio.await_verdict()


def test_daemons_on_the_network_run_in_a_sandbox(trio: LabSite) -> None:
    measured = exposures(trio, "a")
    assert measured.keys() >= {"haproxy.service", "patroni.service", "colonnade-canary.service", "ssh.service"}
    assert not list(too_high(measured))


def test_losing_a_second_one_is_reported_as_down_and_mended_by_its_return(trio: LabSite) -> None:
    trio.await_verdict()
    with lost(trio, "b", "c"):
        assert any(reason.startswith("etcd: ") for reason in trio.await_verdict("down")["reasons"])


OTHER_FIREWALL = """nft -f - <<END
table inet other {{
    chain input {{
        type filter hook input priority 0;
        ip saddr {address} tcp dport 9100 drop
    }}
}}
END"""


def test_what_would_not_work_on_the_servers_is_found(trio: LabSite) -> None:
    """On a site that runs: harmless, and no false finding."""
    trio.await_verdict()
    check = ("check", "--connect", "-e", "lab")
    assert trio.run(*check).stdout.endswith(", ready for apply\n")
    on(trio, "a", "systemctl stop prometheus-node-exporter")
    on(trio, "a", "systemd-run --quiet --unit=stranger python3 -m http.server 9100")
    on(trio, "b", OTHER_FIREWALL.format(address=trio.address_of("c")))
    try:
        done = trio.run(*check, "-o", "json", check=False)
    finally:
        on(trio, "a", "systemctl stop stranger; systemctl start prometheus-node-exporter")
        on(trio, "b", "nft delete table inet other")
    found = {finding["problem"] for finding in json.loads(done.stdout)["findings"]}
    assert done.returncode == 1
    assert "cannot be reached from c on TCP port 9100: no answer" in found
    assert any(text.startswith("port 9100, which exporters needs, is held by stranger.service") for text in found)
    assert len(found) == 2
    trio.await_verdict()


def test_servers_without_a_login_as_root_are_managed_with_sudo(trio: LabSite) -> None:
    trio.await_verdict()
    site = ("-e", "rented")
    with rented(trio):
        trio.run("apply", *site, "--yes")
        assert "nothing to do" in trio.run("plan", *site).stdout
        assert trio.run("check", "--connect", *site).stdout.endswith(", ready for apply\n")
        assert trio.run("psql", *site, "--", "-AtX", "-c", "select 6 * 7").stdout == "42\n"
        assert trio.run("exec", *site, "--", "sh", "-c", "echo $COLONNADE_RELEASE").stdout.strip()
        assert trio.run("logs", *site, "--since", "1min").stdout
        trio.run("drain", "b", *site)
        trio.run("undrain", "b", *site)
        complete(trio.connections.close())
        with pytest.raises(UserError):
            on(trio, "a", "true")
        # What cloud-init makes of it at the next boot is the same.
        hosts = "cmp /etc/hosts /etc/cloud/templates/hosts.debian.tmpl && getent hosts $(hostname)"
        assert trio.address_of("a") in on(trio, "a", hosts, user=USER)
        assert "passwordauthentication no" in on(trio, "a", "sshd -T", user=USER)
    trio.run("apply", "-e", "lab", "--yes")
    trio.await_verdict()
