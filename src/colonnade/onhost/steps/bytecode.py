"""Compiles the modules of a layer, since an app may not write there.

What does not compile, such as a template of code, is not an error.
"""

from __future__ import annotations

import json
import os
import py_compile
import subprocess
import sys
from collections.abc import Iterator, Sequence
from typing import IO, NamedTuple, cast

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.transient_units import unit_command

# The start of more processes costs as much as to compile about so many modules.
MANY = 100
# Bytes of source that a starting program compiles in 20 ms, a tenth of the time in which a sandbox starts. So few wait
# for a later deploy.
LITTLE = 50_000
SECONDS = 240
# Bytecode is rarely more than three times as large as its source.
GROWTH = 100
SANDBOX = (
    "ProtectSystem=strict",
    "TemporaryFileSystem=/tmp /var/tmp /dev/shm /run",
    "PrivateNetwork=true",
    "NoNewPrivileges=true",
    "MemoryMax=25%",
    f"RuntimeMaxSec={SECONDS}",
)
# Prints the length and the content of each module's bytecode, in the format of PEP 552.
COMPILER = """
import importlib.util, json, marshal, os, struct, sys
for path, final in json.load(sys.stdin):
    try:
        with open(path, "rb") as file:
            code = compile(file.read(), final, "exec", dont_inherit=True)
        status = os.stat(path)
        header = struct.pack("<III", 0, int(status.st_mtime) % 2**32, status.st_size)
        data = importlib.util.MAGIC_NUMBER + header + marshal.dumps(code)
    except Exception:
        data = b""
    sys.stdout.buffer.write(struct.pack("<I", len(data)) + data)
"""


class Interpreter(NamedTuple):
    """A release's own Python. A deploy key may have sent it, so it never runs as root."""

    program: str
    user: str

    @property
    def tag(self) -> str:
        """Returns the interpreter's tag in the names of bytecode files, such as `cpython-313`."""
        return "cpython-" + self.program.rpartition("python")[2].replace(".", "")


def interpreter_in(layer: str, user: str) -> Interpreter:
    """Returns the Python interpreter in a layer. Raises Failed if it has none."""
    names = os.listdir(f"{layer}/bin")
    if len(names) != 1 or not names[0].removeprefix("python3.").isdigit():
        raise Failed("the release's python folder has no interpreter")
    return Interpreter(f"{layer}/bin/{names[0]}", user)


def bytecode(path: str, interpreter: Interpreter | None = None) -> str:
    """Returns the path of a module's bytecode, for the release's Python or else for Debian's."""
    folder, _, name = path.rpartition("/")
    return f"{folder}/__pycache__/{name[:-3]}.{interpreter.tag if interpreter else sys.implementation.cache_tag}.pyc"


def compile_modules(part: str, final: str, interpreter: Interpreter | None) -> None:
    """Compiles each module below `part` that has no bytecode. Tracebacks name the folder `final`."""
    paths = [path for path in modules(part) if not os.path.exists(bytecode(path, interpreter))]
    lacking = [(path, final + path[len(part) :]) for path in paths]
    if interpreter:
        if sum(map(os.path.getsize, paths)) < LITTLE:
            return
        # Here, not above: each step of a deploy would load it.
        from concurrent.futures import ThreadPoolExecutor

        count = min(os.cpu_count() or 1, -(-len(lacking) // MANY))
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda number: _compile_with(interpreter, lacking[number::count]), range(count)))
    elif len(lacking) <= MANY:
        for path, name in lacking:
            py_compile.compile(path, dfile=name, quiet=2)
    else:
        run([sys.executable, "-m", "compileall", "-q", "-j", "0", "-s", part, "-p", final, part], errors="replace")


def modules(folder: str) -> Iterator[str]:
    """Yields the paths of all Python files below the folder."""
    for root, _, names in os.walk(folder):
        yield from (f"{root}/{name}" for name in names if name.endswith(".py"))


def confined(user: str) -> list[str]:
    """Returns the words that run a program as the user, with no right but to read."""
    properties = (f"--property={line}" for line in (f"User={user}", *SANDBOX))
    return unit_command("--pipe", "--wait", "--expand-environment=no", *properties)


def _compile_with(interpreter: Interpreter, lacking: Sequence[tuple[str, str]]) -> None:
    """Writes the bytecode that the interpreter prints. Raises Failed if the interpreter does not finish."""
    from tempfile import TemporaryFile

    command = [*confined(interpreter.user), interpreter.program, "-IBS", "-Wignore", "-c", COMPILER]
    with TemporaryFile("w+") as paths, TemporaryFile() as errors:
        json.dump(lacking, paths)
        paths.seek(0)
        with subprocess.Popen(command, stdin=paths, stdout=subprocess.PIPE, stderr=errors) as process:
            output = cast(IO[bytes], process.stdout)
            is_whole = all(_take(output, path, interpreter) for path, _ in lacking)
        if process.returncode or not is_whole:
            errors.seek(0)
            raise Failed("the release's Python does not run here", errors.read(2000).decode(errors="replace"))


def _take(output: IO[bytes], path: str, interpreter: Interpreter) -> bool:
    """Writes the next bytecode of the output. Returns whether the output has it, and of a plausible length."""
    head = output.read(4)
    length = int.from_bytes(head, "little")
    if len(head) < 4 or length > GROWTH * (os.path.getsize(path) + 1000) or len(data := output.read(length)) < length:
        return False
    if data:
        os.makedirs(os.path.dirname(bytecode(path, interpreter)), exist_ok=True)
        with open(bytecode(path, interpreter), "xb") as file:
            file.write(data)
    return True
