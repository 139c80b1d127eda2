"""No program on a server waits without a time limit, unless this file says what ends the wait or shows its progress."""

from __future__ import annotations

import ast
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

SOURCE = Path(__file__).parent.parent / "src/colonnade"
PAUSES = {"sleep", "wait", "poll", "select"}
CONNECTS = {"urlopen", "create_connection", "HTTPConnection", "HTTPSConnection"}
SHELL_LOOP = re.compile(r"(?ms)^( *)(?:[^\n]*\| *)?((?:while|until)\b(?:[^\n]*\bdone\b|.*?^\1(?:do :; )?done\b))")
SHELL_WAITS = (r"\bflock (?!-[nw]\b)", r"(?m)^ *wait\b", r"(?m)\bcurl (?!.*(-m |--max-time ))", r"\bWHILE\b")

DAEMON = "the main loop of a daemon"
IN_UNIT = "run_in_unit stops it after SILENCE"
# Each wait without a deadline of its own. A Python file's waits are named by their function.
WITHOUT_DEADLINE = {
    "app/abandoned_requests.py:run": DAEMON,
    "app/end_workers.py:close_one_by_one": "closes at least one connection in each round",
    "app/guard_migration.py:watch": "ends with the migration's unit",
    "app/run_job.py:run": "ends with the job, whose unit has TimeoutStartSec",
    "app/run_job.py:send_heartbeats": "ends with the job",
    "app/run_with_lease.py:acquire": "stands by for as long as another server holds the lease",
    "app/run_with_lease.py:keep": "the kernel ends the program when renewals fail",
    "app/run_with_lease.py:run": "ends with the process, whose unit has TimeoutStopSec",
    "app/run_uvicorn.py:close_websockets": "closes at least one connection in each round",
    "app/stopping.py:stop_unit": ("each unit has TimeoutStopSec", "a job's unit has TimeoutStartSec too"),
    "app/watch_record.py:main": DAEMON,
    "app/watch_workers.py:run": DAEMON,
    "app/watch_processes.py:watch_processes": DAEMON,
    "base/unreachable-mirrors.sh": "each download has a timeout",
    "databases/analyze.sh": "ends with ANALYZE, for which nothing waits",
    "custom_domains/serve_domains.py:main": DAEMON,
    "databases/watch_queries.py:watch_queries": DAEMON,
    "databases/watch_queries.py:watch": DAEMON,
    "databases/watch_sessions.py:watch_readers": DAEMON,
    "databases/lost_clients.py:watch_clients": DAEMON,
    "keepalived/keep-connections.sh": "serves connections for as long as they are open",
    "keepalived/mover.py:main": DAEMON,
    "keepalived/mover.py:watch_access": DAEMON,
    "keepalived/watch_haproxy.py:main": DAEMON,
    "keepalived/watch_latency.py:main": DAEMON,
    "nftables/name_servers.py:main": DAEMON,
    "nftables/nat_route.py:main": "a daemon; with `once`, apply ends it after CHECK_SECONDS",
    "nginx/reload.sh": "TimeoutStartSec ends a reload too",
    "nginx/sync_access_log.py:main": DAEMON,
    "onhost/lib/etcd.py:_first_answer": "ends its threads after the client's seconds",
    "onhost/lib/etcd.py:read": "_first_answer ends it",
    "onhost/lib/log_reader.py:printed_lines": "ends with the log, or with the client's connection",
    "onhost/steps/collect.py:wait": "the unit has TimeoutStartSec",
    "onhost/steps/fault_actions.py:fill_disks": "the undo of the fault stops its unit",
    "onhost/steps/migrate.py:run_migration": "the unit has TimeoutStartSec",
    "onhost/steps/pausing.py:stop_app": "each unit has TimeoutStopSec",
    "onhost/steps/packages.py:_report_activity": "reports apt's progress until apt ends",
    "onhost/steps/relay.py:run": "ends after SILENCE",
    "onhost/steps/run_attached.py:run_attached": "ends with the operator's command or connection",
    "standby/standby_watch.py:main": DAEMON,
    "statements/statements.py:main": DAEMON,
    "onhost/steps/trace_unit.py:run_traced": "ends with the traced program, or with the operator's connection",
    "patroni/apply_dynamic.py:restart": "its task has a time limit",
    "patroni/hang_detector.py:main": DAEMON,
    "patroni/corruption.py:watch": DAEMON,
    "patroni/end-transactions.sh": "statement_timeout",
    "patroni/failover.py:main": DAEMON,
    "patroni/failover.py:withdraw_after_boot": "the unit has TimeoutStartSec",
    "patroni/heal.py:main": DAEMON,
    "patroni/heal.py:repair_replica": "each round fetches WAL and logs that, or ends the loop",
    "patroni/pages.py:stays_bad": "goes on only while the page keeps changing",
    "patroni/stamps.py:await_keys": "without etcd Patroni starts no database either; it logs the reason",
    "patroni/rewind.py:retry": "must not end while the primary is corrupt, and logs the reason",
    "pgbouncer/reconnect.py:reconnect": "ends after LOGIN_SECONDS",
    "pgbouncer/reconnect.py:without_new_logins": "the unit has RuntimeMaxSec",
    "public_certificates/certificate.py:set_certificate": "the lock's holder sends a few commands, each with a timeout",
    "onhost/steps/replay_wal.py:replay_and_promote": IN_UNIT,
    "rehearse/watch-locks.sql": "ends with the migration, or with the copy",
    "dumps/refresh-views.sql": "each round refreshes a view, or fails",
    "standby/export-cache.sh": "each round exports a batch of keys, and has a timeout",
    "valkey/guard_password.py:main": DAEMON,
    "valkey/guard_password.py:watch": DAEMON,
    "valkey/queues.py:watch_queues": DAEMON,
}


def python_waits(source: str) -> Iterator[str]:
    """Yields a function's name for each of its waits that has no deadline."""
    for function in ast.walk(ast.parse(source)):
        if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
            yield from (function.name for node in ast.walk(function) if _waits_without_deadline(node))


def _waits_without_deadline(node: ast.AST) -> bool:
    text = ast.unparse(node) if isinstance(node, ast.While | ast.For | ast.Call) else ""
    if isinstance(node, ast.While) or (isinstance(node, ast.For) and ast.unparse(node.iter).endswith("count()")):
        return any(_called(inner) in PAUSES for inner in ast.walk(node)) and not _compares_clock(node)
    if isinstance(node, ast.Call) and _called(node) in CONNECTS:
        return "timeout" not in text and not (_called(node) == "create_connection" and len(node.args) > 1)
    return _called(node) == "flock" and not re.search("LOCK_(NB|UN)", text)


def _called(node: ast.AST) -> str:
    return ast.unparse(node.func).rpartition(".")[2] if isinstance(node, ast.Call) else ""


def _compares_clock(loop: ast.AST) -> bool:
    """Returns whether the clock can end the loop: in its condition, or in that of a `return`, `raise` or `break`."""
    branches = [node for node in ast.walk(loop) if isinstance(node, ast.If)]
    exits = [node for node in branches if isinstance(node.body[-1], ast.Return | ast.Raise | ast.Break)]
    conditions = [node.test for node in (loop, *exits) if isinstance(node, ast.While | ast.If)]
    return any(re.search(r"monotonic\(\)|deadline", ast.unparse(condition)) for condition in conditions)


def shell_waits(source: str) -> Iterator[str]:
    """Yields each wait in shell or SQL that has no deadline. A loop that only reads its input is no wait."""
    code = re.sub(r"(?m)^ *(#|--).*\n", "", source).replace("\\\n", "")
    for _, loop in SHELL_LOOP.findall(code):
        is_reading = re.match(r"while (IFS=\S* )?read\b", loop) and "sleep" not in loop
        if not (is_reading or "date +%s" in loop):
            yield loop
    for pattern in SHELL_WAITS:
        yield from (match[0] for match in re.finditer(pattern, code))


def test_each_wait_on_a_server_has_a_deadline_or_a_reason() -> None:
    folders = {*(SOURCE / "onhost").glob("**/"), *SOURCE.rglob("programs"), *SOURCE.rglob("scripts")}
    waits = Counter[str]()
    for path in (path for folder in folders for path in folder.glob("*.*") if path.suffix in (".py", ".sh", ".sql")):
        name = re.sub(r"^components/|^operations/|(onhost/)?(programs|scripts)/", "", str(path.relative_to(SOURCE)))
        if path.suffix == ".py":
            waits.update(f"{name}:{function}" for function in python_waits(path.read_text()))
        else:
            waits.update(name for _ in shell_waits(path.read_text()))
    reasons = {name: 1 if isinstance(why, str) else len(why) for name, why in WITHOUT_DEADLINE.items()}
    assert dict(waits) == reasons, "give the wait a deadline, or say in WITHOUT_DEADLINE what ends it"


@pytest.mark.parametrize(
    ("source", "count"),
    [
        ('f() {\n    until [ "$(ask)" = f ]; do\n        sleep 0.2\n    done\n}\n', 1),
        ("while ! ready; do sleep 1; done\nuntil ready; do\n    [ $(date +%s) -lt $end ] || exit\ndone\n", 1),
        ("ls | while read -r name; do\n    rm $name\ndone\n# until then\n", 0),
        ("flock 9\nflock -w 3 9\ncurl -s $URL\ncurl -s \\\n    -m 2 $URL\n", 2),
    ],
)
def test_waits_in_shell_are_found(source: str, count: int) -> None:
    assert len(list(shell_waits(source))) == count


@pytest.mark.parametrize(
    ("body", "count"),
    [
        ("while not ready(): time.sleep(1)", 1),
        ("while not ready() and time.monotonic() < end: time.sleep(1)", 0),
        ("while True:\n  if time.monotonic() > due: report()\n  time.sleep(1)", 1),
        ("while line := read(): print(line)", 0),
        ("urlopen(url); urlopen(url, timeout=2); fcntl.flock(file, fcntl.LOCK_EX)", 2),
    ],
)
def test_waits_in_python_are_found(body: str, count: int) -> None:
    assert len(list(python_waits(f"def main():\n {body}"))) == count
