"""Metrics and logs reach other systems, and a dead receiver costs the site nothing."""

from __future__ import annotations

import re
from base64 import b64encode

import pytest

from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.observing.conftest import SECRETS
from tests.lab.observing.looking import query
from tests.lab.observing.receivers import context_of, new_ca
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
LINES = 20_000


def label(name, value):
    """In protobuf."""
    return b"\n%c%s\x12%c%s" % (len(name), name.encode(), len(value), value.encode())


def await_logs(site, receivers, word):
    """TCP tells the sender only after a line that a connection has ended, and that line is lost."""

    def arrives():
        on(site, "a", f"logger -t probe {word}")
        return bool(receivers.lines_with(word))

    try:
        until(arrives, f"no line with {word}", 90)
    finally:
        print(on(site, "a", "journalctl -u colonnade-logs -n 8 -o cat"))


def test_journal_access_log_and_metrics_arrive(site, receivers):
    await_logs(site, receivers, "first-line")
    head = rf"<13>1 20\S+ a\.{site.name} probe \d+ - {re.escape(SECRETS['LOGS_TOKEN'])} +first-line"
    assert [line for line in receivers.lines if re.fullmatch(head, line)], receivers.lines_with("first-line")
    for path in ("/before-rotation", "/after-rotation"):
        asked(site, "trio.example.com", path)
        until(lambda path=path: bool(receivers.lines_with(f'"path":"{path}","status":404,"bytes"')), path)
        until(lambda path=path: any(" nginx-access " in line for line in receivers.lines_with(path)), path)
        on(site, "a", "/etc/colonnade/nginx/rotate-access-log")
    assert any(re.match(r"\S+ \S+ \S+ colonnade-web@", line) for line in receivers.lines)

    wanted = [label("__name__", "guestbook_pid"), label("monitor", "a"), label("site", site.name)]
    until(lambda: any(all(part in body for part in wanted) for _, body in receivers.writes), "no metrics", 120)
    assert {login for login, _ in receivers.writes} == {"Basic " + b64encode(b"shop:pass: word").decode()}


def test_the_values_of_queries_stay_on_the_server(site, receivers):
    queries = ("SELECT pg_sleep(1.1),\n'private-slow'", "SELECT\n'private-wrong'::int")
    for text in queries:
        site.run("psql", "-e", "lab", "--", "-c", text, check=False)
    await_logs(site, receivers, "after-the-queries")
    journal = on(site, "a", "journalctl -u patroni -o cat")
    assert "private-slow" in journal and "private-wrong" in journal
    assert not receivers.lines_with("private-")


def test_lines_wait_in_the_journal_for_a_dead_receiver(site, receivers):
    await_logs(site, receivers, "before-the-end")
    receivers.stop()
    for _ in range(3):
        asked(site, "trio.example.com", "/may-be-lost")
        on(site, "a", "logger may-be-lost; sleep 1.5")
    on(site, "a", f"seq -f 'waited-%0500g' {LINES} | systemd-cat -t flood")
    assert asked(site, "trio.example.com", "/while-dead")[0] == 404
    on(site, "a", "systemctl restart colonnade-logs")
    assert int(on(site, "a", "du -sk /var/lib/colonnade-logs | cut -f1")) < 100
    assert on(site, "a", "systemctl is-active rsyslog; ls /var/log/syslog 2>/dev/null; true") == "inactive\n"
    assert "cannot be forwarded" in site.run("doctor", "-e", "lab", check=False).stdout
    retried = "rate(prometheus_remote_storage_samples_retried_total[2m]) > 0"
    until(lambda: bool(query(site, retried)), "the metric of the alert does not show it", 60)

    receivers.start()
    await_logs(site, receivers, "after-the-end")
    assert len({line[-500:] for line in receivers.lines_with("waited-")}) == LINES
    until(lambda: any(" nginx-access " in line for line in receivers.lines_with("/while-dead")), "a request is lost")


def test_a_receiver_that_hangs_holds_up_no_request_and_fills_no_memory(site, receivers):
    await_logs(site, receivers, "before-it-hangs")
    receivers.reading.clear()
    try:
        # 100 MB: far more than the buffers of the connection.
        on(site, "a", "seq -f 'hung-%010000g' 10000 | systemd-cat -t flood; journalctl --sync")
        assert {asked(site, "trio.example.com", "/healthz")[0] for _ in range(20)} == {200}
        status = on(site, "a", "cat /proc/$(systemctl show -P MainPID colonnade-logs)/status")
        assert int(re.findall(r"RssAnon:\s+(\d+)", status)[0]) < 50_000
        assert int(on(site, "a", "du -sk /var/lib/colonnade-logs | cut -f1")) < 100
    finally:
        receivers.reading.set()
    await_logs(site, receivers, "after-it-hung")
    assert receivers.lines_with("hung-")


@pytest.mark.parametrize("flaw", ["CA", "name"])
def test_a_receiver_with_a_wrong_certificate_gets_nothing(site, receivers, tmp_path, flaw):
    receivers.stop()
    right, before = receivers.context, (len(receivers.lines), len(receivers.writes))
    wrong = (new_ca(), receivers.address) if flaw == "CA" else (receivers.ca, "other.example.com")
    try:
        receivers.context = context_of(*wrong, tmp_path)
        receivers.start()
        on(site, "a", "systemctl restart colonnade-logs prometheus; logger private")
        until(lambda: len(receivers.connections) >= 8, "the senders do not try", 90)
        assert (len(receivers.lines), len(receivers.writes)) == before
    finally:
        receivers.context = right


def test_without_the_keys_all_of_it_goes(site):
    assert "nothing to do" in site.run("plan", "-e", "lab", "--exit-code").stdout
    text = site.spec.read_text()
    try:
        site.spec.write_text(text.partition("[forward.metrics]")[0])
        site.run("apply", "-e", "lab", "--yes")
        left = "pgrep rsyslogd; nft list ruleset | grep -w 6514; grep -rls 'pass: word\\|token@' /etc; true"
        assert on(site, "a", left) == ""
    finally:
        site.spec.write_text(text)
        site.run("apply", "-e", "lab", "--yes")
    site.await_verdict()
