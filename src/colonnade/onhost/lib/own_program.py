"""Packs the running agent into a program, for a step that a server must take after its operator has gone.

So that step has the version of the steps before it, whichever colonnade has applied the server.
"""

from __future__ import annotations

import io
import sys
from types import ModuleType

from colonnade.version import VERSION


def own_program(module: str, step: str, *arguments: str) -> bytes:
    """Returns a zip file that Python runs: it calls this step of a loaded module."""
    # Here, not above: it takes 10 ms, and each `plan` sends this module.
    from zipfile import ZipFile

    loaded = {name: own for name, own in sys.modules.items() if name.startswith("colonnade.onhost.")}
    files = {
        "__main__.py": f"from {module} import {step}\n{step}(*{arguments!r})\n",
        "colonnade/__init__.py": "",
        "colonnade/version.py": f"VERSION = {VERSION!r}\n",
        "colonnade/onhost/__init__.py": "",
        **{f"{name.replace('.', '/')}.py": _source(own) for name, own in loaded.items()},
    }
    with ZipFile(packed := io.BytesIO(), "w") as archive:
        for path, source in files.items():
            archive.writestr(path, source)
    return packed.getvalue()


def _source(module: ModuleType) -> str:
    """Returns the text that an operator has sent, or that `apply` has installed for a deploy key."""
    if "__source__" in vars(module):
        return str(module.__source__)
    with open(str(module.__file__), encoding="utf-8") as file:
        return file.read()
