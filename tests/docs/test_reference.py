"""The reference pages lack no key of the spec, no exit status and no key of the JSON output."""

import ast
import re

import pytest

from colonnade.errors import Exit
from colonnade.spec.tables.lookup import bare_schema
from tests.docs.command_parser import root
from tests.docs.pages import INLINE_CODE, ROOT, table_rows

COMMANDS = {row[0].strip("`"): row[1] for row in table_rows((ROOT / "docs/commands.md").read_text())}
# Modules whose dictionaries become a command's JSON.
JSON_SOURCES = {
    "init": ["cli/output/init.py", "cli/init.py"],
    "check": ["cli/output/check.py", "cli/output/findings.py", "cli/output/readiness.py"],
    "try": ["cli/output/trial.py"],
    "plan": ["cli/output/plan.py"],
    "patch": ["cli/output/patch.py"],
    "deploy": ["cli/deploy.py"],
    "releases": ["cli/output/releases.py"],
    "status": ["observe/status_json.py", "cli/output/detached.py", "cli/output/programs.py"],
    "top": ["cli/output/top.py"],
    "doctor": ["cli/output/doctor.py", "cli/output/findings.py"],
    "alerts test": ["cli/alerts.py"],
    "logs": ["cli/output/logs.py", "cli/logs_of_request.py"],
    "events": ["cli/events.py"],
    "trace": ["cli/trace.py"],
    "backup list": ["cli/backup.py"],
    "lab ps": ["cli/lab.py"],
    "drill run": ["drill/report/document.py", "drill/capacity/report.py"],
}


def commands_with_json(group, prefix=""):
    for name, command in group.commands.items():
        if hasattr(command, "commands"):
            yield from commands_with_json(command, f"{name} ")
        elif any("--output" in parameter.opts for parameter in command.params):
            yield prefix + name


def dictionary_keys(path):
    """Of the dictionaries in its functions."""
    functions = [
        node for node in ast.parse(path.read_text()).body if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
    ]
    dictionaries = [node for function in functions for node in ast.walk(function) if isinstance(node, ast.Dict)]
    return {key.value for dictionary in dictionaries for key in dictionary.keys if isinstance(key, ast.Constant)}


def test_every_table_of_the_spec_has_a_section_with_its_keys():
    sections = (ROOT / "docs/spec.md").read_text().split("\n## ")
    documented = {}
    for section in sections:
        heading = re.match(r"`\[([\w.]+)\]`|Top of the file", section)
        if heading:
            path = tuple(heading[1].split(".")) if heading[1] else ()
            documented.setdefault(path, set()).update(re.findall(r"^\| `(\w+)`", section, re.MULTILINE))
            # A table with fixed keys has a section instead of a row.
            for depth, name in enumerate(path):
                if name not in ("NAME", "ROLE"):
                    documented.setdefault(path[:depth], set()).add(name)
    tables = {"": bare_schema(), **bare_schema()["$defs"]}
    assert [name for name, table in tables.items() if set(table.get("properties", ())) not in documented.values()] == []


def test_every_exit_status_is_explained():
    assert [status for status in Exit if str(status.value) not in COMMANDS] == []


def test_every_command_with_json_is_listed():
    assert set(commands_with_json(root())) == JSON_SOURCES.keys()


@pytest.mark.parametrize("command", JSON_SOURCES)
def test_every_key_of_the_json_is_listed(command):
    keys = {key for source in JSON_SOURCES[command] for key in dictionary_keys(ROOT / "src/colonnade" / source)}
    documented = {key.removesuffix("[]") for key in INLINE_CODE.findall(COMMANDS[command])}
    assert keys
    assert keys - documented <= {"version"}
