"""Whatever ends a session that may write goes through `ending_sessions`. tests/daemons runs it in PostgreSQL."""

import re
from pathlib import Path

SOURCE = Path(__file__).parents[2] / "src/colonnade"
SIGNALS = re.compile(r"pg_(terminate|cancel)_backend")
# Why each other file cannot make an unconfirmed commit visible.
OTHERS = {
    "watch-readers.sql.j2": "the readers' roles cannot write",
    "analyze.sh": "its own session, whose commits wait for no replica",
    "drop-lost-slots.sql": "a sender of WAL",
    "end-readers.sql": "only on a replica",
    "unused-connections.sql": "idle, and without a lock",
    "exact-set-aside.sql": "in a copy that has no replica",
    "shut-app-out.sql": "in a database that is replaced",
    "swap-databases.sql": "in a database that is replaced",
    "holders.py": "advice for a transaction that is hours old",
    "migration_reports.py": "advice for a transaction that blocks a migration",
    "connections.py": "advice, except for a commit that waits",
    "runbook_steps.json": "advice",
}


def test_no_other_program_signals_a_session():
    files = (path for path in SOURCE.rglob("*") if path.suffix in (".py", ".sql", ".j2", ".sh", ".json"))
    assert {path.name for path in files if SIGNALS.search(path.read_text())} == {"sessions.py", *OTHERS}
