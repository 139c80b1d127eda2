"""Which lines a server sends to a developer, and that it takes all that a developer's `logs` asks for."""

from __future__ import annotations

import json
import shlex
from dataclasses import replace

import pytest

from colonnade.components.deploy_keys.developer_grant import developer_grant
from colonnade.errors import UserError
from colonnade.model.app import Job
from colonnade.model.site import Role
from colonnade.observe import developer_logs, log_filter
from colonnade.observe.logs import Selection, options
from colonnade.onhost.lib.entry_filter import LogFilter
from colonnade.onhost.programs.deploy_keys.developer_logs import checked_read, is_own_line
from tests.sites import designed, example

# An app may have a word of colonnade's own units as its name.
TRIO = example("trio")
APP = replace(TRIO.apps[0], name="migrate", jobs=(Job("report", "x", "daily UTC", 60),))
GRANTED = developer_grant(TRIO.servers[0], APP)["logs"]
OWN_UNITS = "units --unit=colonnade-migrate*"


def request(**fields):
    return {"MESSAGE": json.dumps(fields), "_SYSTEMD_UNIT": "haproxy.service"}


def by_systemd(unit):
    return {"MESSAGE": "Started", "UNIT": unit, "_SYSTEMD_UNIT": "init.scope"}


@pytest.mark.parametrize(
    ("log", "entry", "is_sent"),
    [
        (OWN_UNITS, {"MESSAGE": "hello", "_NAMESPACE": "app-migrate"}, True),
        (OWN_UNITS, {"MESSAGE": list(b"\x1b[31mhello\xff"), "_NAMESPACE": "app-migrate"}, True),
        (OWN_UNITS, {**by_systemd("colonnade-migrate@1.service"), "_NAMESPACE": "app-blog"}, False),
        (OWN_UNITS, by_systemd("colonnade-migrate@1b.service"), True),
        (OWN_UNITS, by_systemd("colonnade-migrate-queue@2c-run.service"), True),
        (OWN_UNITS, by_systemd("colonnade-migrate-report.timer"), True),
        (OWN_UNITS, by_systemd("colonnade-migrate-detached-4f0c1a.service"), True),
        (OWN_UNITS, by_systemd("colonnade-migrate-migrate.service"), True),
        (OWN_UNITS, by_systemd("colonnade-migrate-blog.service"), False),
        (OWN_UNITS, by_systemd("colonnade-migrate@blog.service"), False),
        (OWN_UNITS, {"MESSAGE": "hello"}, False),
        (f"{OWN_UNITS} --grep=bye", {"MESSAGE": "hello", "_NAMESPACE": "app-migrate"}, False),
        ("requests", request(app="migrate", frontend="https"), True),
        ("requests", request(frontend="app-migrate"), True),
        ("requests", request(app="blog", frontend="app-migrate"), False),
        ("requests", request(frontend="app-migrate2"), False),
        ("requests", {"MESSAGE": "Server app-blog/a-1 is DOWN"}, False),
        ("requests", {"MESSAGE": '["app"]'}, False),
        ("requests", {"MESSAGE": None}, False),
        ("access", request(path='"app":"migrate"', app="blog"), False),
        ("recent", {"app": "migrate"}, True),
        ("recent", {"app": "blog"}, False),
        ("queries", {"MESSAGE": "ended", "COLONNADE_APP": "migrate"}, True),
        ("queries", {"MESSAGE": "ended", "COLONNADE_APP": "blog"}, False),
    ],
)
def test_only_the_apps_lines_leave_the_server(log, entry, is_sent):
    assert is_own_line(checked_read(APP.name, GRANTED, log.split()), json.dumps(entry).encode()) is is_sent


@pytest.mark.parametrize("log", ["access", "requests"])
def test_the_last_lines_do_not_show_whether_another_app_has_logged_a_text(log):
    assert "guess" not in " ".join(checked_read(APP.name, GRANTED, [log, "--grep=guess", "--lines=1"]).command)


@pytest.mark.parametrize("after", ["", "s=0f;i=1a;b=2c;m=3;t=4;x=5", "1234:99"])
@pytest.mark.parametrize("selection", [{}, {"role": Role.APP}, {"units": ("colonnade-web@1",)}, {"servers": ("web1",)}])
def test_a_developer_reads_the_servers_that_an_operator_reads_and_they_take_the_commands(selection, after):
    design, wanted = designed("guestbook"), LogFilter(statuses=("5",))
    site, chosen = design.layout.site, Selection(app="web", **selection)
    readers = developer_logs.log_readers(site, site.apps[0], chosen, wanted)
    of_operator = log_filter.log_readers(design.layout.site, lambda: design, chosen, wanted)
    counts = {
        name: len(commands) for name, commands in of_operator.items() if name.startswith("app") or not chosen.units
    }
    assert {name: len(commands) for name, commands in readers.items()} == counts
    for name, commands in readers.items():
        granted = developer_grant(site.by_name[name], site.apps[0])["logs"]
        for reader in commands:
            words = [*shlex.split(reader.command)[1:], *options(lines=5, since=1.5, until=9, follow=True, after=after)]
            assert "--follow" in checked_read("web", granted, words).command
            if reader.has_messages:
                search = LogFilter("a b=c", 3, ("5", "404"))
                assert checked_read("web", granted, [*words, *developer_logs.filter_options(search)]).wanted == search


def test_a_daemons_unit_needs_an_operator():
    with pytest.raises(UserError, match="'patroni' is not a unit of web, so reading it needs an operator"):
        developer_logs.log_readers(TRIO, TRIO.apps[0], Selection(app="web", units=("patroni",)), LogFilter())
