"""Installs the programs that run on servers by themselves, and writes their settings.

    yield from python_program("/etc/colonnade/patroni/heal", "patroni.heal")

A server gets an archive with the modules that the program imports, named by their digest, and a launcher that names the
archive. So a program never mixes two versions, and its launcher changes only when its own code does.
"""

from __future__ import annotations

import base64
import hashlib
import json
import re
import shlex
import sys
from collections.abc import Iterable, Mapping
from functools import cache

from colonnade.components.shared.managed import MANAGED
from colonnade.model.resources import ARCHIVES, Archive, File, Resource, Unit
from colonnade.model.sources import ROOT, source_files, source_text
from colonnade.onhost.lib.archives import COMPILED, pack

PACKAGE = "colonnade.onhost.programs"
IMPORTED_PACKAGE = re.compile(r"^ *(?:import (\w+)|from (\w+)[\w.]* import )", re.MULTILINE)
LAUNCHER = """#!/usr/bin/python3 {options}
# {managed}
import sys

{on_exception}sys.path[:0] = "{archive}{compiled}", "{archive}"
from {module} import main

sys.exit(main({arguments}))
"""
ON_EXCEPTION = "sys.excepthook = lambda *error: (sys.__excepthook__(*error), sys.exit({status}))\n"


@cache
def python_program(path: str, program: str, crash_status: int = 1) -> tuple[Archive, File]:
    """Returns the archive of a module of `onhost/programs/`, and the launcher that calls its `main`.

    `crash_status` is the exit status after an uncaught exception, also if the archive is missing or damaged.
    """
    module = f"{PACKAGE}.{program}"
    return launched(path, module, source_files(module), crash_status)


def python_daemon(
    path: str,
    program: str,
    settings: Mapping[str, object],
    unit_file: File,
    *,
    rereads_settings: bool = False,
    restart_on: Iterable[str] = (),
) -> Iterable[Resource]:
    """Yields a program, its settings, and its unit. A change restarts the unit, which interrupts no service."""
    read_once = (path, unit_file.path) if rereads_settings else (path, f"{path}.json", unit_file.path)
    yield File(f"{path}.json", json_settings(settings))
    yield from python_program(path, program)
    yield unit_file
    yield Unit(unit_file.path.rpartition("/")[2], restart_on=(*read_once, *restart_on), interrupts=False)


def launched(path: str, module: str, files: Mapping[str, str], crash_status: int = 1) -> tuple[Archive, File]:
    """Returns the archive of these files, and the module's launcher. A `main` with parameters gets the arguments."""
    packed = pack(files)
    name = f"{module.rpartition('.')[2]}-{hashlib.sha256(packed).hexdigest()[:16]}.zip"
    archive = Archive(f"{ARCHIVES}/{name}", base64.b64encode(packed).decode())
    # Without Debian's libraries on its path, Python starts in half the time.
    options = "-I" if _needs_libraries(files) else "-IS"
    arguments = "" if "\ndef main()" in source_text(module) else "*sys.argv[1:]"
    hook = "" if crash_status == 1 else ON_EXCEPTION.format(status=crash_status)
    text = LAUNCHER.format(
        options=options,
        managed=MANAGED,
        on_exception=hook,
        archive=archive.path,
        compiled=COMPILED,
        module=module,
        arguments=arguments,
    )
    return archive, File(path, text, mode=0o755)


def _needs_libraries(files: Mapping[str, str]) -> bool:
    """Returns whether the program's files import anything beyond the standard library and colonnade."""
    modules = (text for path, text in files.items() if path.endswith(".py"))
    imported = {"".join(groups) for text in modules for groups in IMPORTED_PACKAGE.findall(text)}
    return bool(imported - sys.stdlib_module_names - {"colonnade", "_sha2"})


def single_file(program: str) -> str:
    """Returns the text of a module that runs inside an app's own Python, where it can import nothing of ours."""
    return source_text(f"{PACKAGE}.{program}")


@cache
def script(component: str, name: str) -> str:
    """Returns the text of the shell script or the SQL `components/COMPONENT/programs/NAME`."""
    return (ROOT / "colonnade/components" / component / "programs" / name).read_text()


def shell_programs(component: str, folder: str, *names: str, **settings: str | int) -> Iterable[File]:
    """Yields `programs/NAME.sh` as `FOLDER/NAME`, and `FOLDER/settings`, which these scripts source."""
    variables = [f"{name}={shlex.quote(str(value))}\n" for name, value in settings.items()]
    yield File(f"{folder}/settings", f"# {MANAGED}\n{''.join(variables)}")
    for name in names:
        yield File(f"{folder}/{name}", script(component, f"{name}.sh"), mode=0o755)


def json_settings(settings: Mapping[str, object]) -> str:
    """Returns the text of a program's settings. Pass the TypedDict that the program reads: mypy checks both."""
    return json.dumps(settings, indent=2) + "\n"
