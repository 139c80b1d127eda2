"""Whose journals are asked for which units, the options of journalctl, what a line says."""

from __future__ import annotations

import json
import shlex
from datetime import datetime
from fnmatch import fnmatch

import pytest

from colonnade.model.site import Role
from colonnade.observe.logs import Selection, file_readers, journal_reader, options, selected_servers
from colonnade.onhost.lib.log_lines import Line, parsed
from tests.sites import designed

NOON = datetime(2026, 1, 15, 12, 0, 0)


def asked(**wanted: object) -> dict[str, tuple[str, ...]]:
    return selected_servers(designed("guestbook").layout.site, lambda: designed("guestbook"), Selection(**wanted))  # type: ignore[arg-type]


def command(reader: str, **selected) -> str:
    return f"{reader} {shlex.join(options(**selected))}"


def test_all_that_the_site_runs() -> None:
    found = asked()
    assert len(found) == 10
    assert {"haproxy.service", "keepalived.service"} <= set(found["lb1"])
    assert "patroni.service" in found["db1"]
    assert "patroni.service" not in found["lb1"]


def test_a_role_means_its_servers_and_its_daemons() -> None:
    assert set(asked(role=Role.WEB)) == {"web1", "web2"}
    assert "nginx.service" in asked(role=Role.WEB)["web1"]
    shared = selected_servers(designed("trio").layout.site, lambda: designed("trio"), Selection(role=Role.WEB))
    assert set(shared) == {"a", "b", "c"}
    assert "nginx.service" in shared["a"]
    assert "patroni.service" not in shared["a"]


def test_an_app_means_what_runs_its_release() -> None:
    assert asked(app="web") == dict.fromkeys(("app1", "app2"), ("colonnade-web@*", "colonnade-web-*"))


@pytest.mark.parametrize("role", [None, Role.APP])
@pytest.mark.parametrize("unit", ["colonnade-web@1", "colonnade-web@2b", "colonnade-web-mail@1b"])
def test_workers_and_processes_are_read_without_naming_their_app(role: Role | None, unit: str) -> None:
    assert any(fnmatch(f"{unit}.service", pattern) for pattern in asked(role=role)["app1"])


def test_servers_narrow_everything_else() -> None:
    assert set(asked(role=Role.DB, servers=("db2",))) == {"db2"}
    assert asked(units=("ssh",), servers=("db2", "lb1")) == {"db2": ("ssh",), "lb1": ("ssh",)}


def test_words_for_journalctl() -> None:
    last = shlex.split(command(journal_reader(("a", "b")), lines=9, since=None, follow=False))
    assert {"--unit=a", "--unit=b", "--lines=9", "--output=json"} <= set(last)
    assert "--follow" not in last
    assert {"--since=@5.000000", "--no-tail"} <= set(
        shlex.split(command(journal_reader(("a",)), lines=None, since=5, follow=True))
    )


def test_a_stream_goes_on_after_its_last_line() -> None:
    words = shlex.split(command(journal_reader(("a",)), lines=5, since=5, follow=True, after="s=1;i=2"))
    assert {"--after-cursor=s=1;i=2", "--follow", "--no-tail"} <= set(words)
    assert not [word for word in words if word.startswith(("--lines", "--since"))]


def test_a_unit_is_one_word_of_the_shell() -> None:
    assert "--unit=$(reboot)" in shlex.split(command(journal_reader(("$(reboot)",)), lines=1, since=None, follow=False))
    assert "'--unit=$(reboot)'" in command(journal_reader(("$(reboot)",)), lines=1, since=None, follow=False)


def entry(**fields: object) -> bytes:
    return json.dumps({"__REALTIME_TIMESTAMP": "1500000", "__CURSOR": "c", **fields}).encode()


def test_a_line_names_the_unit_it_is_about() -> None:
    own = entry(_SYSTEMD_UNIT="nginx.service", MESSAGE="hello", PRIORITY="3")
    assert parsed("web1", own) == Line(1.5, "web1", "nginx", 3, "hello", "c")
    about = parsed("web1", entry(_SYSTEMD_UNIT="init.scope", UNIT="nginx.service", MESSAGE="Started nginx"))
    assert about and about.unit == "nginx"


@pytest.mark.parametrize(("message", "text"), [([104, 255], "h\ufffd"), (None, ""), ("two\nlines", "two\nlines")])
def test_messages_of_every_kind(message: object, text: str) -> None:
    line = parsed("web1", entry(MESSAGE=message))
    assert line and line.message == text


def test_what_is_no_entry_is_left_out() -> None:
    assert parsed("web1", b"-- No entries --") is None


@pytest.mark.parametrize(
    ("server", "unit", "count"),
    [("web1", "nginx", 1), ("web1", "nginx.service", 1), ("web1", "ngin*", 1), ("web1", "ssh", 0), ("lb1", "*", 0)],
)
def test_a_log_file_is_read_with_its_unit(server: str, unit: str, count: int) -> None:
    assert len(file_readers(designed("guestbook").layout.site.by_name[server], (unit,))) == count
