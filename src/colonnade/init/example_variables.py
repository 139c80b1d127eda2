"""Files such as `.env.example`: they name the variables of an app, with values for a developer."""

from __future__ import annotations

import os
import re
from collections.abc import Collection
from pathlib import Path

from colonnade.init.documents import read_text
from colonnade.init.environment import add_variables
from colonnade.init.found_app import FoundApp
from colonnade.init.interpolation import assignments
from colonnade.init.variables import Variable

EXAMPLE = r"(?:example|sample|template|dist)"
FILE = re.compile(rf"(?i)(?:[\w-]*\.)?env(?:\.prod\w*)?[.-]{EXAMPLE}|\.?{EXAMPLE}\.env")


def has_example(root: Path, file: str) -> bool:
    """Return whether `read_examples` reads an example of this file of variables."""
    return any(FILE.fullmatch(path.name) and path.stem == os.path.normpath(file) for path in root.iterdir())


def read_examples(app: FoundApp, root: Path, texts: Collection[str] = ()) -> None:
    """Add the variables of files such as `.env.example`.

    Only the site's own values go into the spec. A Python app's source has `texts`, and may read them by a helper.
    """
    for path in sorted(path for path in root.iterdir() if FILE.fullmatch(path.name)):
        entry = app.account.declare("file", path.name, path.name)
        known = {other.name for other in app.account.entries if other.kind == "variable"}
        values = {name: value for name, value in assignments(read_text(path)).items() if name not in known}
        values = {name: value for name, value in values.items() if app.image or name in texts}
        add_variables(app, root, [Variable(n, path.name, value, False, is_example=True) for n, value in values.items()])
        entry.leave_out("its values are examples")
