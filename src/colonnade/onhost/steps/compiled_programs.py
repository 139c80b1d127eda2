"""Gives the archive of a program a copy with bytecode. Python compiles a source in an archive at each start."""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache

from colonnade.onhost.lib.archives import COMPILED, pack
from colonnade.onhost.lib.files import write_atomically

UNCHECKED_HASH = (0b01).to_bytes(4, "little")
"""The flags of bytecode that Python never compares with its source (PEP 552). An archive never changes."""


def write_compiled_copies(archives: Iterable[str]) -> None:
    """Writes a copy beside each archive, with the same files and the bytecode for this Python."""
    for path in archives:
        # Here, not above: it takes 10 ms, and most runs of `apply` write no archive.
        from zipfile import ZipFile

        with ZipFile(path) as archive:
            files = {name: archive.read(name) for name in archive.namelist()}
        compiled = {f"{name}c": _bytecode(name, source) for name, source in files.items() if name.endswith(".py")}
        write_atomically(path + COMPILED, pack(files | compiled))


@cache
def _bytecode(name: str, source: bytes) -> bytes:
    """Returns the content of a module's `.pyc` file. Most programs share their libraries, hence the cache."""
    import marshal
    from importlib.util import MAGIC_NUMBER, source_hash

    code = compile(source, name, "exec", dont_inherit=True)
    return MAGIC_NUMBER + UNCHECKED_HASH + source_hash(source) + marshal.dumps(code)
