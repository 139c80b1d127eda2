"""How a server stops the units of an app."""

from colonnade.onhost.steps import app_units


def test_a_job_that_is_due_again_does_not_start_while_its_app_is_removed(monkeypatch):
    job, timer = "colonnade-web-tick.service", "colonnade-web-tick.timer"
    active = {job, timer}

    def systemctl(words):
        for unit in words:
            if not (unit == job and timer in active):
                active.discard(unit)

    monkeypatch.setattr(app_units, "run", systemctl)
    app_units.ask_to_stop([job, timer])
    assert not active
