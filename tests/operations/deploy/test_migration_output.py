"""A long migration shows its own lines while it runs."""

from __future__ import annotations

from colonnade.onhost.steps import migrate
from colonnade.operations.deploy.migrations.migration import MigrationOutput

UNIT = migrate.MigrateUnit(command=(), properties=(), guard="guard", reports="/dev/null")


def test_each_line_is_shown_once_and_an_unfinished_line_names_the_wait(tmp_path, monkeypatch):
    log, output = tmp_path / "releases/r/migrate.log", MigrationOutput()
    log.parent.mkdir(parents=True)
    monkeypatch.setattr(migrate, "root_of", lambda app: str(tmp_path))
    monkeypatch.setattr(migrate, "OUTPUT_EVERY", 0)
    monkeypatch.setattr(migrate, "outcome", lambda *_: {"running": False, "reports": []})

    def after(text, *, is_running=True):
        with log.open("a") as file:
            file.write(text)
        monkeypatch.setattr(migrate, "is_at_work", lambda name: is_running)
        return output.new_lines(migrate.run_migration("web", "r", UNIT, False, 60, 0, "", output.shown))

    assert after("\x1b[36mRunning migrations:\x1b[0m\n  Applying 0002...") == ["Running migrations:"]
    assert output.last_line == "Applying 0002..."
    assert after(" OK\n10 %\r99 %\r\n") == ["  Applying 0002... OK", "99 %"]
    assert after("row\n" * 26_000) == ["… 97.7 kB left out", *["row"] * 1000]
    log.write_text("")
    assert after("after the log was cut\n") == ["after the log was cut"]
    assert after("done", is_running=False) == ["done"]


def test_a_short_migration_shows_nothing(tmp_path, monkeypatch):
    (tmp_path / "releases/r").mkdir(parents=True)
    (tmp_path / "releases/r/migrate.log").write_text("No migrations to apply.\n")
    states = iter([True, True, False])
    monkeypatch.setattr(migrate, "root_of", lambda app: str(tmp_path))
    monkeypatch.setattr(migrate, "OUTPUT_EVERY", 3600)
    monkeypatch.setattr(migrate, "is_at_work", lambda name: next(states))
    monkeypatch.setattr(migrate, "operator_is_gone", lambda: False)
    monkeypatch.setattr(migrate, "outcome", lambda *_: {"running": False, "reports": []})
    assert MigrationOutput().new_lines(migrate.run_migration("web", "r", UNIT, False, 60, 0, "", 0)) == []
