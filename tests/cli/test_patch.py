"""What `colonnade patch` prints."""

from __future__ import annotations

from dataclasses import replace

from colonnade.cli.output.patch import as_document, as_text
from colonnade.errors import UserError
from colonnade.operations.patch.patch import PatchOutcome, stop_message, summary
from colonnade.operations.patch.plan import plan_turns
from colonnade.operations.patch.server_updates import ServerUpdates, Update
from colonnade.operations.patch.turn import StoppedAt
from tests.readings import all_well
from tests.sites import example, without

SITE = example("guestbook")
SSL, HAPROXY = Update("libssl3t64", "3.5.1-1", "3.5.4-1"), Update("haproxy", "3.0.11-1", "3.0.11-1+deb13u1")
OTHERS = tuple(Update(name, "1", "2") for name in ("base-files", "libc6", "tzdata"))
TURNS = plan_turns(
    SITE,
    all_well(SITE),
    {
        "db1": ServerUpdates((SSL, *OTHERS)),
        "lb1": ServerUpdates((SSL, HAPROXY)),
        "web1": ServerUpdates(units=("nginx.service",)),
        "web2": ServerUpdates(),
    },
)
STOPPED = StoppedAt("lb1", UserError("lb1", "haproxy could not be upgraded", detail="line 58"), drained=True)
OUTCOME = PatchOutcome(("web1",), ("db1",), STOPPED)


def test_the_plan_has_a_line_for_each_server_in_the_order_of_their_turns() -> None:
    assert as_text(SITE, TURNS).splitlines() == [
        "guestbook: 5 updates for 3 servers (haproxy, libssl3t64, base-files, libc6 and 1 more)",
        "  web1       restart of nginx.service",
        "  lb1        2 updates",
        "  db1        4 updates; reboot (libc6); switchover first: writes wait once, 1 to 2 s",
    ]


def test_an_interruption_is_announced() -> None:
    site = without(SITE, "app2")
    turns = plan_turns(site, all_well(site), {"app1": ServerUpdates((SSL,))})
    assert "interrupts the site: no other server for app" in as_text(site, turns)


def test_without_a_virtual_address_the_plan_names_the_dns_records_of_a_balancer() -> None:
    site = replace(SITE, vips=())
    updates = {"lb1": ServerUpdates((SSL,)), "web1": ServerUpdates((SSL,))}
    lines = as_text(site, plan_turns(site, all_well(site), updates)).splitlines()
    record = f"{site.domain} A {site.by_name['lb1'].address}"
    assert [line.split(" before")[0].strip() for line in lines if "DNS" in line] == [f"remove the DNS record {record}"]
    assert "DNS" not in as_text(SITE, TURNS)


def test_where_it_stopped_and_how_to_go_on() -> None:
    assert str(stop_message(OUTCOME)) == (
        "lb1: haproxy could not be upgraded; lb1 stays drained; db1 not patched\n"
        "  try: fix the cause, then run `colonnade patch` again: it begins with lb1\n"
        "  line 58"
    )


def test_a_site_that_is_current_says_so() -> None:
    assert as_text(SITE, ()) == summary(SITE, PatchOutcome()) == "guestbook: every server is up to date"


def test_scripts_get_each_server_with_its_result() -> None:
    document = as_document(SITE, TURNS, OUTCOME)
    assert {server["name"]: server["result"] for server in document["servers"]} == {
        "web1": "patched",
        "lb1": "failed",
        "db1": "pending",
    }
    assert document["stopped"] == {
        "server": "lb1",
        "problem": "haproxy could not be upgraded",
        "detail": "line 58",
        "drained": True,
    }
    assert as_document(SITE, TURNS, PatchOutcome())["stopped"] is None
