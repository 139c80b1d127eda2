"""The local proxy gives the other app servers what watch-record has published."""

import pytest

from colonnade.components.local_proxy import READINESS_PORT
from colonnade.onhost.lib.live_record import Report
from colonnade.onhost.programs.app import watch_record
from colonnade.onhost.programs.app.missed_changes import Standing

pytestmark = pytest.mark.lab
AT = "2026-01-01T00:00:00Z"


def test_the_standings_of_many_apps_reach_another_server(proxy, design, monkeypatch):
    standing = Standing(Report("a" * 12, "b" * 12, 7, AT), Report("c" * 12, "d" * 12, 5, AT), has_workers=True)
    deployed = {f"application{number}": standing for number in range(50)}
    monkeypatch.setattr(watch_record, "read_standing", deployed.get)
    monkeypatch.setattr(watch_record, "ANSWER_SECONDS", 20)
    watch = watch_record.Watch(
        {
            "apps": [*deployed, "new"],
            "others": {"a": design.layout.site.by_name["a"].address},
            "port": READINESS_PORT,
            "admin_socket": f"{proxy.folder}/run/colonnade-endpoints/admin.sock",
        }
    )
    watch.ask(1)
    assert watch.answers == {}
    watch.await_others(20)
    assert watch.answers == {"a": deployed}
    del deployed["application0"]
    watch.await_others(20)
    assert watch.answers == {"a": deployed}
