"""A script is read only when its step runs, so a wrong folder or name would first fail in the middle of a recovery."""

import re

from tests.sites import ROOT

CALL = re.compile(r"""\b(shell|sql)_script\(\s*['"]([\w/]+)['"],\s*['"]([\w-]+)['"]""")
SUFFIXES = {"shell": "sh", "sql": "sql"}


def test_every_script_that_is_named_exists():
    modules = (path for folder in ("src", "tests", "bench") for path in (ROOT / folder).rglob("*.py"))
    calls = (call for module in modules for call in CALL.findall(module.read_text()))
    scripts = {f"{package}/scripts/{name}.{SUFFIXES[kind]}" for kind, package, name in calls}
    assert "operations/uploads/scripts/skip-upload-numbers.sql" in scripts
    assert not [script for script in scripts if not (ROOT / "src/colonnade" / script).is_file()]
