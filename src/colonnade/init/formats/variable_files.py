"""Files of variables: compose's `env_file`, which may be private, and examples such as `.env.example`."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator
from pathlib import Path

from colonnade.errors import UserError
from colonnade.init import questions
from colonnade.init.declarations import HOST, LOCAL, Declaration, Doubt, FileRead, Note, Unused, Variable
from colonnade.init.formats.interpolation import assignments, malformed_lines
from colonnade.init.project.documents import read_even_private, read_text
from colonnade.init.project.private_files import is_private

EXAMPLE = r"(?:example|sample|template|dist)"
FILE = re.compile(rf"(?i)(?:[\w-]*\.)?env(?:\.prod\w*)?[.-]{EXAMPLE}|\.?{EXAMPLE}\.env")
SCHEME = re.compile(r"(postgres(ql)?(\+(asyncpg|psycopg2?|pg8000))?|rediss?|valkeys?|https?)://")


def read_variable_file(root: Path, file: str, source: str, services: Collection[str] = ()) -> Iterator[Declaration]:
    """Yields the variables of a file that `source` names. Those of a private file come without their values."""
    path = root / file
    if path.is_file():
        yield FileRead(file, source)
    elif any(FILE.fullmatch(other.name) and other.stem == os.path.normpath(file) for other in root.iterdir()):
        yield Unused("file", file, source, "it is not here, and its example is read")
    else:
        yield Doubt("file", file, source, questions.FILE_OF_VARIABLES)
    text = read_even_private(path)
    for number in malformed_lines(text):
        raise UserError(f"{file}:{number}", "expected NAME=value, with closed quotes", "correct the line")
    values = assignments(text)
    if not (is_private(path) or file.startswith("../")):
        yield from (Variable(name, file, value) for name, value in values.items())
    elif values:
        yield Note(f"the values of {file} stay out of the spec: colonnade secrets import {file}")
        for name, value in values.items():
            yield Variable(name, file, _stand_in(value, services), required=bool(value), is_confidential=True)


def _stand_in(value: str, services: Collection[str]) -> str | None:
    """Returns a made-up address that leads to the same kind of service as a private value; None for other values."""
    address = HOST.fullmatch(value)
    if not address:
        return None
    host = address[1]
    if host not in services:
        if "." not in host and not LOCAL.search(host):
            return None
        host = "localhost" if LOCAL.search(host) else "private.invalid"
    if scheme := SCHEME.match(value):
        return f"{scheme[0]}{host}"
    if "://" in value:
        return f"other://{host}"
    return f"{host}:1" if address[2] else host


def read_examples(root: Path) -> Iterator[Variable | Unused]:
    """Yields the variables of files such as `.env.example`. None of their values gets into the spec."""
    for path in sorted(path for path in root.iterdir() if FILE.fullmatch(path.name)):
        yield Unused("file", path.name, path.name, "its values are examples")
        for name, value in assignments(read_text(path)).items():
            yield Variable(name, path.name, value, required=False, is_example=True)
