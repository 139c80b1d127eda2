"""What CONTRIBUTING.md says exists once is not written a second time."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest

SOURCE = Path(__file__).parent.parent / "src/colonnade"
CHANGE_SITES = ("operations", "apply")
# How many sleeps a file has that wait for nothing.
OWN_SLEEPS = {
    "operations/top.py": 2,  # samples at an interval
    "operations/patch/health.py": 1,  # watches a healthy site for a fixed time
    "operations/deploy/gates/health_gate.py": 1,  # watches healthy workers for a fixed time
    "operations/deploy/servers/leases.py": 1,  # renews at an interval
    "operations/deploy/migrations/migration.py": 1,  # backs off before the next attempt
}
SCRIPT = re.compile(r"\b(SELECT|INSERT INTO|CREATE TABLE|DROP [A-Z]+)\b|; (do|then)\b|\$\(|\|\| exit\b")
OWN_SCRIPTS = {
    "components/base/network_faults.py": "joins generated nft commands",
    "components/deploy_keys/grant.py": "joins two generated scripts",
    "components/exporters/patched.py": "one command, whose text has lines",
    "components/patroni/diagnostics/query.py": "one line before a generated command",
    "onhost/steps/migrate.py": "for a unit that outlives the agent, which brings only modules",
    "build/image_start.py": "joins scripts with the generated lines of an image's configuration",
}


def test_operations_wait_with_wait() -> None:
    files = (path for package in CHANGE_SITES for path in (SOURCE / package).rglob("*.py"))
    sleeps = {str(path.relative_to(SOURCE)): len(re.findall(r"\bsleep\(", path.read_text())) for path in files}
    assert {name: count for name, count in sleeps.items() if count} == OWN_SLEEPS


def strings(node: ast.AST) -> Iterator[str]:
    """Without docstrings. The values of an f-string are `_`."""
    match node:
        case ast.Constant(str(text)):
            yield text
        case ast.JoinedStr(parts):
            yield "".join(str(part.value) if isinstance(part, ast.Constant) else "_" for part in parts)
        case ast.Expr(ast.Constant()):
            pass
        case _:
            for child in ast.iter_child_nodes(node):
                yield from strings(child)


def has_script(source: str) -> bool:
    return any("\n" in text.strip() and SCRIPT.search(text) for text in strings(ast.parse(source)))


@pytest.mark.parametrize(
    ("source", "is_script"),
    [
        ('A = """\nSELECT 1\nFROM t\n"""', True),
        ('run(f"cd {a}\\n" "for f in *; do rm $f; done")', True),
        ('A = "SELECT 1\\n"', False),
        ('"""SELECT\nin a docstring"""', False),
    ],
)
def test_a_script_is_shell_or_sql_with_a_second_line(source: str, is_script: bool) -> None:
    assert has_script(source) == is_script


def test_scripts_are_files_that_a_linter_reads() -> None:
    """`recognition` has other projects' texts."""
    files = {path.relative_to(SOURCE): path for path in SOURCE.rglob("*.py")}
    own = {name: path for name, path in files.items() if "recognition" not in name.parts}
    assert {str(name) for name, path in own.items() if has_script(path.read_text())} == set(OWN_SCRIPTS)


# etcd's gateway, or etcdctl as a command.
ASKS_ETCD = re.compile(r"""/v3/|["']etcdctl|^[^#\n]*\betcdctl +[-"$a-z]+[=\s].*["$]""", re.MULTILINE)


@pytest.mark.parametrize(
    ("pattern", "second_client", "clients"),
    [
        (ASKS_ETCD, 'run("etcdctl", "get", key)', {"onhost/lib/etcd.py", "components/etcd/programs/ask.sh"}),
        (ASKS_ETCD, 'curl "$endpoint/v3/kv/range"', {"onhost/lib/etcd.py", "components/etcd/programs/ask.sh"}),
    ],
)
def test_programs_ask_etcd_through_the_library(pattern, second_client, clients):
    """`ask` is etcdctl for an operator."""
    assert pattern.search(second_client)
    files = (*SOURCE.glob("onhost/**/*.py"), *SOURCE.glob("components/*/programs/*.sh"))
    assert {str(path.relative_to(SOURCE)) for path in files if pattern.search(path.read_text())} == clients


ASKS_PATRONI = re.compile(
    r"(curl|wget|urlopen\(|fetch\().*(PATRONI|8008|REST_PORT|rest_url|/(patroni|cluster|primary|replica|leader)\b)"
)
# Who else has the address could pass it to a script, in which the pattern above sees only a variable.
HAS_PATRONIS_URL = {
    "components/patroni/configuration.py": "`rest_check`, whose only result is an exit status",
    "components/patroni/guards.py": "the settings of programs",
    "components/patroni/probes.py": "questions for the agent",
    "components/patroni/tools.py": "the settings of the check before a promotion",
    "operations/recover/promote.py": "the value of a key in etcd",
    "operations/recover/read.py": "a question for the agent",
}


def test_only_the_library_reads_patronis_answers():
    assert all(map(ASKS_PATRONI.search, ('curl -s "$PATRONI/health"', "curl {url}/cluster", "curl {rest_url(server)}")))
    files = (path for path in SOURCE.rglob("*") if path.suffix in (".py", ".sh", ".j2"))
    sources = {str(path.relative_to(SOURCE)): path.read_text() for path in files}
    clients = [name for name, text in sources.items() for _ in ASKS_PATRONI.finditer(text)]
    assert clients == ["components/patroni/configuration.py"]
    assert {name for name, text in sources.items() if "rest_url(" in text} == set(HAS_PATRONIS_URL)


# The halves of a position, and the parts of a segment's name.
COMPUTES_WAL = re.compile(r"(<<|>>) ?32\b|>> ?24\b|08X|\[8:16\]|0x\$\{|SEGMENT_BITS =")


@pytest.mark.parametrize(
    "twin", ["int(high, 16) << 32", "int(name[8:16], 16)", 'printf %08X.history "$1"', "$((0x${end%/*} * 256))"]
)
def test_only_the_library_computes_with_wal(twin):
    assert COMPUTES_WAL.search(twin)
    files = (path for path in SOURCE.rglob("*") if path.suffix in (".py", ".sh", ".j2"))
    assert [str(it.relative_to(SOURCE)) for it in files if COMPUTES_WAL.search(it.read_text())] == ["onhost/lib/wal.py"]


PIPED_PYTHON = re.compile(r"\bpython3(?: -[A-Z]+)* -(?![-\w])")


def test_no_python_is_piped_to_a_server() -> None:
    """The agent sends steps, and `apply` installs programs. Piped text could import nothing."""
    assert PIPED_PYTHON.search("python3 -IS - colonnade") and not PIPED_PYTHON.search("python3 -IS -m venv")
    files = (path for path in SOURCE.rglob("*.*") if path.suffix in (".py", ".sh"))
    assert [str(path.relative_to(SOURCE)) for path in files if PIPED_PYTHON.search(path.read_text())] == []


PYTHON_AS_ARGUMENT = re.compile(r"""python3(?:[ ",]+-[A-Z]+)*[ ",]+-c\b""")


def test_python_travels_with_the_agent_or_in_an_archive() -> None:
    """Only the few words that start the agent, or a step's archive, are an argument of Python."""
    assert all(map(PYTHON_AS_ARGUMENT.search, ("python3 -I -S -c {text}", '["/usr/bin/python3", "-I", "-c", text]')))
    files = (path for path in SOURCE.rglob("*.*") if path.suffix in (".py", ".sh", ".j2"))
    senders = {str(path.relative_to(SOURCE)) for path in files if PYTHON_AS_ARGUMENT.search(path.read_text())}
    assert senders == {"remote/agent.py", "model/step_programs.py"}


@pytest.mark.parametrize(
    ("pattern", "second_version", "versions"),
    [
        (r"# TYPE |\.prom\b.*\"w", 'file.write(f"# TYPE {name} gauge")', {"onhost/lib/metrics.py"}),
        (r"aws4_request|--aws-sigv4", "curl --aws-sigv4 aws:amz", {"onhost/lib/aws.py"}),
        (r"x-amz-content-sha256|\bboto3\b", "import boto3", {"onhost/lib/bucket.py"}),
        (r"NOTIFY_SOCKET|systemd-notify", "systemd-notify --ready", {"onhost/lib/systemd.py"}),
    ],
)
def test_metrics_signatures_notifications_and_requests_to_a_bucket_come_from_the_library(
    pattern, second_version, versions
):
    assert re.search(pattern, second_version)
    files = (*SOURCE.glob("onhost/**/*.py"), *SOURCE.glob("components/*/programs/*.sh"))
    assert {str(path.relative_to(SOURCE)) for path in files if re.search(pattern, path.read_text())} == versions


# After the app's name, or a pattern for it, comes the @ of a worker or the - of a process or a job.
APP_UNIT = re.compile(r"colonnade-(_|\*|\{\w+\}|\(.+\)|\[\^.+\]\+)[@-]")
SHELL_WRITE = re.compile(r"sync \S+ && mv ")
OWN_WRITES = {
    "onhost/lib/files.py": "the one write",
    "onhost/steps/drill_files.py": "tells a failed write from an unknown outcome",
    "onhost/steps/uploads.py": "copies streams that may be larger than the memory",
}


def has_string(pattern: re.Pattern[str], source: str) -> bool:
    return any(map(pattern.search, strings(ast.parse(source))))


@pytest.mark.parametrize(
    ("pattern", "second_versions", "owner"),
    [
        (
            APP_UNIT,
            ('f"colonnade-{app}@1"', 'f"colonnade-{app}-{job}.timer"', r'r"colonnade-(\w+)@"', '"colonnade-*@*"'),
            "onhost/lib/unit_names.py",
        ),
        (SHELL_WRITE, ('f"cat >{path}.new && sync {path}.new && mv {path}.new {path}"',), "model/scripts.py"),
    ],
    ids=["the name of an app's unit", "a durable write in shell"],
)
def test_one_module_has_the_text(pattern, second_versions, owner):
    assert all(has_string(pattern, f"A = {text}") for text in second_versions)
    sources = {str(path.relative_to(SOURCE)): path.read_text() for path in SOURCE.rglob("*.py")}
    suspects = {name: text for name, text in sources.items() if "colonnade-" in text or "sync " in text}
    assert {name for name, text in suspects.items() if has_string(pattern, text)} <= {owner}


def test_scripts_take_their_durable_write_from_the_model():
    files = {str(path.relative_to(SOURCE)) for path in SOURCE.rglob("*.sh") if SHELL_WRITE.search(path.read_text())}
    assert files == set()


def writes_and_renames(source: str) -> bool:
    functions = (ast.unparse(node) for node in ast.walk(ast.parse(source)) if isinstance(node, ast.FunctionDef))
    writes, renames = r"'wb?'|O_WRONLY|\.write_(text|bytes)\(", r"\bos\.(replace|rename)\(|\bpart\.(replace|rename)\("
    return any(re.search(writes, function) and re.search(renames, function) for function in functions)


def test_servers_replace_files_with_write_atomically():
    assert writes_and_renames('def save():\n open("a.new", "w").write("")\n os.replace("a.new", "a")')
    files = (path for path in SOURCE.glob("onhost/**/*.py") if writes_and_renames(path.read_text()))
    assert {str(path.relative_to(SOURCE)) for path in files} == set(OWN_WRITES)


CONDITION = re.compile(r"(?m)(?:^|[;|&(!]) *(?:if|elif|case|until|while(?! (?:IFS=\S* )?read)|\[\[?) ")
BRANCHING_SCRIPTS = {
    "database-disk": "only reads",
    "keep-connections": "a fixed sequence, and a wait",
    "needs-reboot": "only reads",
    "old-copies": "only reads",
    "read-dump": "its variables choose a pipeline",
    "rehearse-app": "a fixed sequence, and a wait",
    "steer": "a fixed sequence; it runs during a failover, when no Python may start",
}


def branches(script: str) -> bool:
    return len(CONDITION.findall(re.sub(r"(?m)^ *#.*", "", script))) >= 3


def test_a_script_with_three_conditions_is_python_or_has_a_reason():
    assert branches("[ -e a ] || exit\nuntil ready; do\n    case $1 in b) exit ;; esac\ndone")
    assert not branches("# if a; if b\n[ -e a ] || [ -e b ]\nls | while read -r name; do rm $name; done")
    assert sorted(path.stem for path in SOURCE.rglob("*.sh") if branches(path.read_text())) == list(BRANCHING_SCRIPTS)


def files_with(pattern: str, paths: Iterable[Path]) -> set[str]:
    return {str(path.relative_to(SOURCE)) for path in paths if re.search(pattern, path.read_text())}


OWN_UNITS = {
    "onhost/lib/transient_units.py": "the one builder",
    "components/app/jobs.py": "a unit file's line, which names the program by its path",
    "lab/cgroups.py": "a scope on this computer",
    "operations/patch/reboots.py": "its timer must be exact to a tenth of a second",
}


def test_one_module_starts_transient_units_and_timers():
    """A reload of systemd begins a timer anew that has only --on-active. The reboot's timer lasts a second."""
    assert files_with(r'systemd-run("| --quiet)', SOURCE.rglob("*.py")) == set(OWN_UNITS)
    sources = (path for path in SOURCE.rglob("*") if path.suffix in (".py", ".sh", ".j2"))
    assert files_with("--on-active=", sources) == {"onhost/lib/transient_units.py", "operations/patch/reboots.py"}


def test_one_module_writes_the_command_line_of_psql():
    """Without -X, a server's psqlrc changes what psql prints."""
    assert files_with(r'"-[a-zA-Z]*(X[a-zA-Z]*A|A[a-zA-Z]*X)|["/]psql", "-', SOURCE.glob("onhost/**/*.py")) == {
        "onhost/lib/postgres.py"
    }
    scripts = (path for path in SOURCE.rglob("*") if path.suffix in (".sh", ".j2"))
    assert files_with(r"(?m)^[^#\n]*\bpsql -(?!\w*X)", scripts) == set()


def test_no_script_prints_the_marks_of_unfinished_work():
    """`read_marks` returns them as data."""
    assert files_with(r"unfinished-|deploy\.json", SOURCE.rglob("*.sh")) == {
        "operations/standby/scripts/forget-releases.sh"
    }


OWN_MARKS = {
    "components/deploy_keys/grant.py": "a deploy key's named script",
    "operations/recover/promote.py": "the mark is a drop-in that holds Patroni back, in one script with its reload",
    "operations/recover/read.py": "one of the answers of a survey",
}


def test_no_command_of_the_shell_has_a_mark_of_unfinished_work():
    """`remote/marks.py` writes and reads them."""
    mark = r"(UNFINISHED_[A-Z]+|STALE_CACHE|note_path|app_restore_mark)"
    assert files_with(rf"(rm -f|touch|cat|grep|-e|durable_write)\b.*{mark}", SOURCE.rglob("*.py")) <= set(OWN_MARKS)


def test_one_module_uses_psycopg2():
    assert files_with(r"(import|from) psycopg2", SOURCE.glob("onhost/**/*.py")) == {"onhost/lib/postgres_client.py"}


OWN_OUTPUTS = {
    "lib/commands.py": "the one module",
    "lib/repository.py": "bytes",
    "lib/valkey.py": "an answer's last line may be an empty value",
    "lib/void_backups.py": "bytes",
    "programs/app/end_workers.py": "`ss` alone",
    "programs/etcd/crashes.py": "reads the errors of a command that has not ended in time",
    "programs/keepalived/mover.py": "reads the output or the errors",
    "programs/patroni/copy_anew.py": "reads the errors of a command that has succeeded",
    "programs/public_certificates/account.py": "bytes",
    "programs/public_certificates/order.py": "reads only the errors",
    "programs/public_certificates/renew.py": "bytes",
    "programs/valkey/find_primary.py": "bytes",
}


def onhost_files_with(pattern: str) -> set[str]:
    return {name.removeprefix("onhost/") for name in files_with(pattern, SOURCE.glob("onhost/**/*.py"))}


def test_one_module_reads_the_output_of_commands():
    """A command whose output nobody reads is one call of `subprocess`."""
    assert onhost_files_with(r"subprocess\.(check_output|run\(\s*.*(capture_output|PIPE))") == set(OWN_OUTPUTS)


OWN_DEADLINES = {
    "lib/polling.py": "the one wait",
    "lib/bucket.py": "its pauses grow",
    "programs/app/end_workers.py": "several waits share one deadline",
    "programs/app/guard_migration.py": "a coroutine",
    "programs/app/watch_workers.py": "measures the traffic during each pause",
    "programs/patroni/copy_anew.py": "progress moves the deadline",
    "programs/patroni/failover.py": "no round may begin after a deadline of the protocol",
    "programs/patroni/on_role_change.py": "pauses before each round",
    "programs/pgbackrest/replay.py": "progress moves the deadline",
    "programs/pgbouncer/reconnect.py": "acts at the deadline, within the round's lock",
    "programs/public_certificates/renew.py": "without a turn to wait for, it has no round",
    "steps/cache_hand_over.py": "its deadline begins before a fixed pause",
    "steps/units.py": "progress moves the deadline",
}


def test_servers_wait_with_poll():
    compares = r"(?m)^ *((while|if|elif) .*[<>]=? deadline|while .*monotonic\(\) <)"
    assert onhost_files_with(compares) == set(OWN_DEADLINES)


OWN_READINGS = {
    "onhost/steps/visitor_results.py": "the one that says how a request has ended",
    "onhost/steps/sum_paths.py": "`top` prints sums, and judges nothing",
}


def test_one_judge_reads_what_visitors_got():
    sources = list(SOURCE.rglob("*.py"))
    assert files_with(r'entry\["status"\]', sources) == set(OWN_READINGS)
    results = r'visitor_results import [^\n]*\b(ANSWERED|ERROR|ABANDONED)\b|\["(counts|refusals)"\]'
    counts = r"page_counts import (?!merged\n)"
    assert {str(Path(name).parent) for name in files_with(f"{results}|{counts}", sources)} == {"observe/visitors"}


def test_one_module_decodes_and_one_parses_what_users_write():
    """A dump is decoded as a stream."""
    sources = list(SOURCE.rglob("*.py"))
    assert files_with(r'(?i)detect_encoding|BOM_|"utf-(8-sig|16|32)', sources) == {
        "spec/user_text.py",
        "operations/dumps/dump_files.py",
    }
    assert files_with(r"yaml\.(\w*load|parse|compose|scan)\w*\(", sources) - {"init/stacks/rails.py"} == {
        "spec/user_trees.py"
    }
