"""The files of events on a server."""

import pytest

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.programs.deploy_keys.deploy_requests import checked
from colonnade.onhost.steps import events

LOGIN = {"account": "root", "address": "198.51.100.7", "key": "SHA256:anna"}
RUN = "a" * 16


@pytest.fixture(autouse=True)
def journal(tmp_path, monkeypatch):
    lines = []
    monkeypatch.setattr(events, "FOLDER", str(tmp_path / "events"))
    monkeypatch.setattr(events, "_own_login", lambda: LOGIN)
    monkeypatch.setattr(events, "operator_keys", lambda user: {"SHA256:anna": "anna"})
    monkeypatch.setattr(events.syslog, "syslog", lambda priority, line: lines.append(line))
    return lines


def runs(since=0, most=None):
    return [event["run"] for event in events.read_events(since, most)]


def test_an_event_is_one_line_of_the_journal_whatever_the_client_sends(journal):
    events.write_event("1", 'drain "a"\n\x1b[2J', "ben@desk", 0, "")
    assert journal == [
        'event="end" run="1" account="root" address="198.51.100.7" key="SHA256:anna" operator="anna" '
        'command="drain \\"a\\"  [2J" client="ben@desk" status=0'
    ]


def test_the_last_commands_come_with_both_their_records():
    assert runs() == []
    for run, status in (("1", None), ("2", None), ("1", 0), ("3", None), ("2", 0)):
        events.write_event(run, "apply", "", status, "")
    assert runs(most=2) == ["2", "2", "3"]
    assert runs(since=1e10) == []


def test_the_files_are_bounded_and_a_deploy_key_pushes_out_only_its_own(tmp_path, monkeypatch):
    monkeypatch.setattr(events, "LARGEST", 2000)
    events.write_event("operator", "apply", "", 0, "")
    for number in range(100):
        events.write_event(str(number), "deploy", "x" * 10_000, 0, "", "web")
    assert sum(file.stat().st_size for file in (tmp_path / "events").iterdir()) < 3 * 2000
    assert {"operator", "99", "96"} <= set(runs()) and "0" not in runs()


def test_a_line_that_was_cut_off_hides_no_other(tmp_path):
    events.write_event("1", "apply", "", 0, "")
    with (tmp_path / "events/operators.jsonl").open("a") as file:
        file.write('\n{"run":"2","at\0\0')
    events.write_event("3", "apply", "", 0, "")
    assert runs() == ["1", "3"]


def test_a_deploy_key_cannot_choose_who_it_is():
    grant = {"app": "web", "event": True}
    sent = {"verb": "event", "run": RUN, "command": "deploy", "client": "anna@desk", "status": 0, "detail": ""}
    checked(grant, {**sent, "deploy_key": "", "key": "SHA256:ben"})()
    assert [(event["deploy_key"], event["key"]) for event in events.read_events(0, None)] == [("web", LOGIN["key"])]
    with pytest.raises(Failed, match="not a deploy or a rollback"):
        checked(grant, {**sent, "command": "restore --undo"})
