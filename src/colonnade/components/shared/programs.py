"""Programs that run on servers: files in a component's `programs/`, and their settings."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from typing import Any

from colonnade.components.shared.managed import MANAGED
from colonnade.model.resources import File

SOURCE = Path(__file__).parent.parent.parent
READS_SQL = re.compile(r'Path\(__file__\)\.with_name\("([\w-]+\.sql)"\)\.read_text\(\)')
IMPORTS_MODULE = re.compile(
    r"^from colonnade\.(components\.\w+\.programs\.\w+|onhost\.\w+) import (?:\([^)]*\)|.*)\n", re.MULTILINE
)
FUTURE = "from __future__ import annotations\n"


@cache
def program(component: str, name: str) -> str:
    """The text of `components/COMPONENT/programs/NAME`, with the SQL that it reads and the modules that it imports.

    A server gets one file, so a program that starts during an apply never has a part of another version.
    """
    return _with_modules(SOURCE / "components" / component / "programs" / name, set())


def _with_modules(path: Path, included: set[str]) -> str:
    """Returns the text with each module in the place of its first import. `included` gets their names."""

    def module(found: re.Match[str]) -> str:
        if found[1] in included:
            return ""
        included.add(found[1])
        return _with_modules(SOURCE / f"{found[1].replace('.', '/')}.py", included).partition(FUTURE)[2] + "\n"

    text = READS_SQL.sub(lambda found: f'r"""\n{path.with_name(found[1]).read_text()}"""', path.read_text())
    return IMPORTS_MODULE.sub(module, text)


def shell_programs(component: str, folder: str, *names: str, **settings: str | int) -> Iterable[File]:
    """`programs/NAME.sh` as `FOLDER/NAME`, and `FOLDER/settings`, which they source."""
    variables = [f"{name}={shlex.quote(str(value))}\n" for name, value in settings.items()]
    yield File(f"{folder}/settings", f"# {MANAGED}\n{''.join(variables)}")
    for name in names:
        yield File(f"{folder}/{name}", program(component, f"{name}.sh"), mode=0o755)


def json_settings(**settings: Any) -> str:
    return json.dumps(settings, indent=2) + "\n"
