"""What `apply` has made, and what it refuses or puts right."""

from __future__ import annotations

import csv
import json

import pytest

from tests.lab.browser import Browser
from tests.lab.machines import on
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_the_first_deploy_counts_as_no_errors_of_visitors(guestbook: LabSite) -> None:
    for balancer in ("lb1", "lb2"):
        table = on(guestbook, balancer, "echo show stat https 1 -1 | socat stdio /run/haproxy/admin.sock")
        assert [row["hrsp_5xx"] for row in csv.DictReader(table.splitlines())] == ["0"]


def test_both_addresses_serve_the_page_over_https_with_the_sites_ca(guestbook: LabSite) -> None:
    for address in guestbook.addresses:
        status, page = Browser(guestbook).get(address)
        assert status == 200
        assert "Served by" in page


def test_trace_names_every_hop(guestbook: LabSite) -> None:
    seen = json.loads(guestbook.run("trace", "/entries.json", "-e", "lab", "-o", "json").stdout)
    assert [hop["place"] for hop in seen["hops"]] == ["address", "balancer", "web server", "app server"]


def test_a_file_changed_by_hand_is_shown_and_put_right(guestbook: LabSite) -> None:
    on(guestbook, "web1", "echo '# by hand' >>/etc/nginx/nginx.conf")
    planned = guestbook.run("plan", "-e", "lab", "--exit-code", check=False)
    assert planned.returncode == 2
    assert "-# by hand" in planned.stdout
    guestbook.run("apply", "-e", "lab", "--yes")
    assert guestbook.run("plan", "-e", "lab", "--exit-code").returncode == 0


def test_a_wrong_host_key_is_refused(guestbook: LabSite) -> None:
    path = guestbook.spec.parent / ".colonnade/lab/known_hosts"
    right = path.read_text()
    lines = right.splitlines()
    # The first server's name with the second one's key.
    lines[0] = " ".join([lines[0].split()[0], *lines[1].split()[1:]])
    path.write_text("\n".join(lines) + "\n")
    try:
        refused = guestbook.run("plan", "-e", "lab", check=False)
    finally:
        path.write_text(right)
    assert refused.returncode == 4
    assert "the host key of" in refused.stderr


def test_status_prints_that_the_site_serves(guestbook: LabSite) -> None:
    """All other tests read the status without the command."""
    printed = guestbook.printed_status()
    assert (printed["verdict"], printed["addresses"]) == ("serving", guestbook.addresses), printed["reasons"]
    assert printed["primary"] == guestbook.answered_status()["primary"]
