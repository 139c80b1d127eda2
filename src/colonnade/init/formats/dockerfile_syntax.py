"""Parses a Dockerfile into stages, instructions and variables."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from colonnade.errors import UserError
from colonnade.init.formats.interpolation import Unresolved, interpolate
from colonnade.model.shell_commands import words_of

INSTRUCTIONS = {
    *("ADD", "ARG", "CMD", "COPY", "ENTRYPOINT", "ENV", "EXPOSE", "FROM", "HEALTHCHECK", "LABEL", "MAINTAINER"),
    *("ONBUILD", "RUN", "SHELL", "STOPSIGNAL", "USER", "VOLUME", "WORKDIR"),
}
WITH_DOCUMENTS = ("ADD", "COPY", "RUN", "ONBUILD")
HERE_DOCUMENT = re.compile(
    r"""\\.|'[^']*'|"(?>\\.|[^"\\])*+"|(?<!\S)\d*<<-?\s*(["']?)(?P<end>[A-Za-z_][\w.-]*)\1(?!\S)"""
)
"""Also matches escapes and quoted texts, in which no here-document begins."""
BACKTICK_ESCAPES = re.compile(r"(?i)(#.*=.*\n)*?# *escape *= *`")
LONGEST_VALUE = 10_000
"""Variables that refer to each other can double in each line."""


class Instruction(NamedTuple):
    name: str
    argument: str
    line: int


Stage = list[Instruction]
"""Instructions, after those of the stage that it is built on."""


def read_instructions(text: str, file: str) -> Iterator[Instruction]:
    """Yields the instructions, each with its continued lines and without its here-documents.

    Raises UserError for an unknown instruction, and for a here-document without an end.
    """
    escape = "`" if BACKTICK_ESCAPES.match(text) else "\\"
    lines = enumerate(map(str.strip, text.split("\n")), 1)
    code = ((number, line) for number, line in lines if line[:1] not in ("", "#"))
    for number, first in code:
        parts = [first]
        while parts[-1].endswith(escape):
            parts[-1] = parts[-1].removesuffix(escape).rstrip()
            parts.append(next(code, (0, ""))[1])
        match = re.fullmatch(r"(\S+)\s+(?:--platform=\S+\s+)?(\S.*)", " ".join(parts).strip())
        if not match or match[1].upper() not in INSTRUCTIONS:
            problem = "expected an instruction such as RUN or COPY, and its argument"
            raise UserError(f"{file}:{number}", problem, f"correct the line, or end the line above with {escape}")
        name, argument = match[1].upper(), match[2]
        ends = [word["end"] for word in HERE_DOCUMENT.finditer(argument) if word["end"] and name in WITH_DOCUMENTS]
        for end in ends:
            if not any(line == end for _, line in code):
                raise UserError(f"{file}:{number}", "the here-document does not end", f"add a line {end} below it")
        yield Instruction(name, argument, number)


def read_stages(text: str, file: str) -> dict[str, Stage]:
    """Splits a Dockerfile into stages, by name, or by number for stages without a name."""
    stages = dict[str, Stage]()
    stage = Stage()
    for instruction in read_instructions(text, file):
        if instruction.name != "FROM":
            stage.append(instruction)
            continue
        base, *rest = instruction.argument.split()
        stage = list(stages.get(base.lower(), [instruction._replace(argument=base)]))
        stages[rest[-1].lower() if rest else str(len(stages))] = stage
    return stages


def arguments(stage: Stage, name: str) -> list[str]:
    """Returns the arguments of all instructions of one kind."""
    return [instruction.argument for instruction in stage if instruction.name == name]


def last_argument(stage: Stage, name: str) -> str:
    """Returns the argument of the last instruction of one kind, which is the one that counts; empty without any."""
    return "".join(arguments(stage, name)[-1:])


def words(argument: str) -> str:
    """Returns the words of an argument, without the quotes and brackets of its form in JSON."""
    return " ".join(re.findall(r'[^\s",\[\]]+', argument))


def start_words(stage: Stage, name: str) -> str:
    """Returns the words of the CMD or the ENTRYPOINT, to look at and not to run."""
    return words(last_argument(stage, name))


def stage_values(stage: Stage, kinds: tuple[str, ...] = ("ARG", "ENV")) -> dict[str, str]:
    """Returns the values that instructions of these kinds set. A value can refer to an earlier ARG or ENV."""
    known = dict[str, str]()
    values = {}
    for kind, argument, _ in stage:
        for name, stated in _assignments(argument) if kind in ("ARG", "ENV") else ():
            value = interpolate(stated, known)
            known[name] = value if len(value) <= LONGEST_VALUE else Unresolved(f"${{{name}}}")
            if kind in kinds:
                values[name] = known[name]
    return values


def _assignments(argument: str) -> list[tuple[str, str]]:
    """Returns the pairs of `A=1 B="x y"`, or the pair of the older form `A x y`."""
    parts = words_of(argument) or argument.split()
    if "=" not in parts[0]:
        return [(parts[0], " ".join(parts[1:]))] if parts[1:] else []
    return [(name, value) for name, equals, value in (part.partition("=") for part in parts) if equals]
