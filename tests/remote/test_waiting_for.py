"""A long step says what it waits for."""

from threading import Event

from colonnade.remote import waiting


def test_a_step_that_blocks_is_reported_until_it_ends(monkeypatch):
    monkeypatch.setattr(waiting, "SAY_EVERY", 0.001)
    lines, heard = [], Event()

    def report(where, text):
        lines.append(f"{where}: {text}")
        if "the migration" in text:
            heard.set()

    with waiting.waiting_for(report, "a", "") as step:
        step.what = "the migration"
        assert heard.wait(60)
    count = len(lines)
    assert {line.partition(",")[0] for line in lines} == {"a: waiting for the migration"}
    assert not Event().wait(0.02) and len(lines) == count
