"""Reads a dump as SQL from standard input.

`read-dump head` prints its extensions and its locale as JSON, and stops at the first row.
`read-dump filter` prints it without what belongs to the old server. Every line keeps its number.
`read-dump filter-rest` does so for a later part of a dump.

This is no guard: the dump is loaded by the app's own user, in a psql that refuses meta-commands.
"""

from __future__ import annotations

import json
import re
import signal
import sys
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

REFUSED, LEFT_OUT = "refused: ", "left out: "
"""Beginnings of lines on standard error."""
BEGINS, ENDS = b"-- PostgreSQL database dump", b"-- PostgreSQL database dump complete"
OF_CLUSTER = b"-- PostgreSQL database cluster dump"
ENDS_EARLY = "is damaged or ends early"

OPENING = re.compile(rb"""--|/\*|[;\\"']|\$(?<![\w$\x80-\xff]\$)(?:[A-Za-z_\x80-\xff][\w\x80-\xff]*)?\$""")
ESCAPES_FOLLOW = re.compile(rb"(?<![\w$\x80-\xff])[Ee]'")
ESCAPED_TEXT = re.compile(rb"(?>[^'\\]|\\.|'')*+'", re.DOTALL)
COMMENT_MARK = re.compile(rb"/\*|\*/")
NAME = rb'(?:"(?:[^"]|"")+"|[\w$\x80-\xff]+)'


def pattern(*alternatives: bytes) -> re.Pattern[bytes]:
    """Compiles a pattern for the beginning of a statement. A space stands for any white space."""
    return re.compile(b"|".join(alternatives).replace(b" ", rb"\s+").replace(b"NAME", NAME), re.IGNORECASE | re.DOTALL)


COPY = pattern(rb"COPY .*\bFROM stdin\b")
ROWS = pattern(rb"COPY\b", rb"INSERT\b")
OLD_STRINGS = pattern(rb"SET standard_conforming_strings\s*(?:=|TO)\s*'?(\w+)")
SCHEMA = pattern(rb"CREATE SCHEMA (?!AUTHORIZATION\b)(?:IF NOT EXISTS )?(NAME)(?: AUTHORIZATION NAME)?\s*;")
EXTENSION = pattern(rb"CREATE EXTENSION (?:IF NOT EXISTS )?(NAME)(?:.*?\bSCHEMA (NAME))?")
DATABASE = pattern(rb"CREATE DATABASE\b")
DATABASE_SETTING = pattern(rb"ALTER DATABASE NAME SET (NAME)")
# Of --clean. The database is empty, and most of these would fail there.
CLEANING = pattern(rb"DROP\b", rb"ALTER .*\bDROP\b", rb"SELECT pg_catalog\.lo_unlink\b")
CREATES = pattern(rb"CREATE (?!OR REPLACE VIEW\b)")
# Every role may call a function and use a type unless one of these statements has closed it. The site closes the
# database itself, and for readers the functions of pg_catalog with which they could write or lock.
CLOSES = pattern(
    rb"REVOKE (?!.*\bON (?:DATABASE|TABLESPACE|PARAMETER)\s)"
    rb"(?!.*\bON FUNCTION pg_catalog\.(?:lo_creat|lo_from_bytea|pg_logical_emit_message|pg_\w*advisory_\w*lock))"
    rb".*\sFROM PUBLIC(?: CASCADE| RESTRICT)?\s*;\Z"
)
CLOSES_LATER = pattern(
    rb"ALTER DEFAULT PRIVILEGES (?:FOR (?:ROLE|USER) NAME )?((?:IN SCHEMA NAME )?REVOKE .*\sFROM PUBLIC\s*;)"
)
# An object of an extension may be missing here, or closed already. One that stays open gives PostgreSQL's warning.
TRY_TO_CLOSE = (
    b"DO $colonnade$ BEGIN SET LOCAL client_min_messages = warning; %b EXCEPTION WHEN insufficient_privilege "
    b"OR undefined_function OR undefined_object OR undefined_table OR invalid_schema_name THEN NULL; END $colonnade$;"
)
OF_OLD_SERVER = pattern(
    rb"(?:GRANT|REVOKE|ALTER DEFAULT PRIVILEGES)\b",
    rb"ALTER .*[^,\s] OWNER TO NAME\s*;\Z",
    rb"(?:CREATE|DROP) DATABASE\b",
    rb"(?:CREATE|ALTER|DROP) (?:ROLE|GROUP|TABLESPACE|USER(?! MAPPING\b))\b",
    rb"COMMENT ON (?:EXTENSION|DATABASE|ROLE|EVENT TRIGGER|PUBLICATION|SUBSCRIPTION)\b",
    rb"ALTER (?:EVENT TRIGGER|PUBLICATION|SUBSCRIPTION)\b",
    rb"ALTER DATABASE (?!NAME SET\b)",
    # Only settings that decide how the rest is read stay. A newer pg_dump sets some that this PostgreSQL lacks.
    rb"SET (?!(?:SESSION |LOCAL )?(?:client_encoding|standard_conforming_strings|check_function_bodies|xmloption"
    rb"|search_path|default_table_access_method|datestyle|intervalstyle|time\s*zone|constraints|schema|names)\b"
    rb"|(?:SESSION |LOCAL )?\w+\.)",
    # Statistics, from pg_dump 18. ANALYZE follows the import.
    rb"SELECT \* FROM pg_catalog\.pg_restore_\w+_stats\b",
    # It can be created only once the database has the app's name.
    rb"CREATE EXTENSION (?:IF NOT EXISTS )?\"?pg_cron\b",
)
MISSED = {
    "security labels": pattern(rb"SECURITY LABEL\b"),
    "limits on what a table's owner may do": pattern(rb"REVOKE .*\bON TABLE .*\sFROM (?!PUBLIC\b)"),
    "event triggers": pattern(rb"CREATE EVENT TRIGGER\b"),
    "publications and subscriptions": pattern(rb"CREATE (?:PUBLICATION|SUBSCRIPTION)\b"),
    "jobs of pg_cron": pattern(
        rb"(?:COPY|INSERT INTO) cron\.job(?:_run_details)?\b", rb"SELECT pg_catalog\.setval\('cron\.(?:job|run)id_seq'"
    ),
}
"""The statements that are left out with a warning, by the name in that warning."""
HARMLESS = re.compile(rb"\\(?:c|connect|restrict|unrestrict|encoding|set|echo|timing)\s")


class Refused(Exception):
    """Why the dump cannot be loaded."""


@dataclass(frozen=True)
class Statement:
    before: bytes
    """White space and comments."""
    text: bytes
    rows: Iterable[bytes] = ()
    """Lines that follow a COPY, with their end mark. They must be read before the next statement."""


class Reader:
    """Splits SQL as psql does, but also at a `;` in parentheses or after BEGIN ATOMIC: no rule fits what follows it."""

    def __init__(self, lines: Iterable[bytes]) -> None:
        self.lines = iter(lines)
        self.line, self.position = b"", 0
        self.pieces: list[bytes] = []
        """Lines before `line` that belong to no statement yet."""
        self.has_escapes = False
        self.is_complete = True

    def statements(self) -> Iterator[Statement]:
        """Raises Refused if the input ends before the dump does."""
        count = 0
        while (before := self._space()) is not None:
            text, count = self._statement(), count + 1
            if match := OLD_STRINGS.match(text):
                self.has_escapes = match[1].lower() == b"off"
            yield Statement(before, text, self._rows() if COPY.match(text) else ())
        if not (count and self.is_complete):
            raise Refused(ENDS_EARLY if count else "has no statement")

    def _space(self) -> bytes | None:
        """Returns the white space and comments up to the next statement, or None at the end of the dump."""
        while True:
            rest = self.line[self.position :].lstrip()
            self.position = len(self.line) - len(rest)
            if rest.startswith(b"/*"):
                self.position += 2
                self._skip_comment()
            elif rest and not rest.startswith(b"--"):
                return self._take()
            else:
                self._note(rest.rstrip())
                if not self._next_line():
                    return None

    def _note(self, comment: bytes) -> None:
        """Records from a comment whether the dump is complete. Raises `Refused` for a dump of pg_dumpall."""
        if comment == OF_CLUSTER:
            raise Refused("is from pg_dumpall, and an app has one database")
        if comment in (BEGINS, ENDS):
            self.is_complete = comment == ENDS

    def _statement(self) -> bytes:
        """Reads and returns the next SQL statement or harmless psql command. Raises `Refused` for other commands."""
        if self.line.startswith(b"\\"):
            if not HARMLESS.match(self.line + b"\n"):
                raise Refused(f"has the psql command {self.line.split()[0].decode(errors='replace')}")
            self.position = len(self.line)
            return self._take()
        while True:
            match = OPENING.search(self.line, self.position)
            if not match or match[0] == b"--":
                self._require_line()
                continue
            self.position = match.end()
            if match[0] == b";":
                return self._take()
            self._skip_quoted(match)

    def _skip_quoted(self, opening: re.Match[bytes]) -> None:
        """Moves past the quoted text or comment that `opening` begins. Raises `Refused` for a psql command."""
        if opening[0] == b"\\":
            raise Refused("has a psql command inside a statement")
        if opening[0] == b"/*":
            self._skip_comment()
        elif opening[0] == b"'" and (self.has_escapes or ESCAPES_FOLLOW.match(self.line, opening.start() - 1)):
            while not (match := ESCAPED_TEXT.match(self.line, self.position)):
                self._require_line()
            self.position = match.end()
        else:
            # A doubled quote is read as one that ends and one that begins.
            while (end := self.line.find(opening[0], self.position)) < 0:
                self._require_line()
            self.position = end + len(opening[0])

    def _skip_comment(self) -> None:
        depth = 1
        while depth:
            if match := COMMENT_MARK.search(self.line, self.position):
                depth += 1 if match[0] == b"/*" else -1
                self.position = match.end()
            else:
                self._require_line()

    def _rows(self) -> Iterator[bytes]:
        """Yields the lines of COPY data up to and including the end marker. Raises `Refused` if that is missing."""
        yield self.line
        self.line = b""
        for line in self.lines:
            yield line
            if line in (b"\\.\n", b"\\.\r\n", b"\\."):
                return
        raise Refused(ENDS_EARLY)

    def _take(self) -> bytes:
        """Returns all that was read since the last call."""
        text = b"".join((*self.pieces, self.line[: self.position]))
        self.pieces, self.line, self.position = [], self.line[self.position :], 0
        return text

    def _next_line(self) -> bool:
        """Moves on to the next line, keeping the current one in `pieces`. Returns False at the end of the dump."""
        self.pieces.append(self.line)
        self.line, self.position = next(self.lines, b""), 0
        return bool(self.line)

    def _require_line(self) -> None:
        if not self._next_line():
            raise Refused(ENDS_EARLY)


def head(lines: Iterable[bytes]) -> dict[str, object]:
    """Returns the dump's `extensions` with their schemas, and its `locale`, or None if it names no locale."""
    extensions, locale = {}, None
    for statement in Reader(lines).statements():
        if ROWS.match(statement.text):
            break
        if match := EXTENSION.match(statement.text):
            extensions[unquoted(match[1])] = unquoted(match[2] or b"public")
        elif DATABASE.match(statement.text):
            options = dict(re.findall(r"(\w+) = '([^']*)'", statement.text.decode(errors="replace")))
            names = ("ICU_LOCALE", "BUILTIN_LOCALE", "LC_COLLATE", "LOCALE")
            locale = next((options[name] for name in names if name in options), None)
    return {"extensions": extensions, "locale": locale}


def unquoted(name: bytes) -> str:
    return (name[1:-1].replace(b'""', b'"') if name.startswith(b'"') else name.lower()).decode(errors="replace")


def filtered(lines: Iterable[bytes], missed: set[str], *, is_empty: bool = True) -> Iterator[bytes]:
    """Yields the dump as it is restored, and adds to `missed`. `is_empty` describes the database at first."""
    for statement in Reader(lines).statements():
        text = statement.text
        is_empty = is_empty and not CREATES.match(text)
        yield statement.before
        if CLOSES.match(text):
            yield TRY_TO_CLOSE % text
        elif match := CLOSES_LATER.match(text):
            yield b"ALTER DEFAULT PRIVILEGES " + b"\n" * text.count(b"\n", 0, match.start(1)) + match[1]
        elif kind := missed_kind(text):
            missed.add(kind)
            yield b"\n" * (text.count(b"\n") + sum(1 for _ in statement.rows))
        elif text.startswith(b"\\") or OF_OLD_SERVER.match(text) or (is_empty and CLEANING.match(text)):
            yield b"\n" * text.count(b"\n")
        else:
            yield repeatable(text)
            yield from statement.rows
    yield b"\n"


def missed_kind(text: bytes) -> str | None:
    if match := DATABASE_SETTING.match(text):
        return f"the database's setting {unquoted(match[1])}"
    return next((kind for kind, begins in MISSED.items() if begins.match(text)), None)


def repeatable(text: bytes) -> bytes:
    """Adds IF NOT EXISTS where the statement creates a schema or an extension, which the site may have created.

    It also creates an extension's schema, because a dump lacks a schema that its host provides.
    """
    if match := SCHEMA.match(text):
        return b"CREATE SCHEMA IF NOT EXISTS %b;" % match[1] + b"\n" * text.count(b"\n")
    if match := EXTENSION.match(text):
        is_own = match[2] and not unquoted(match[2]).startswith("pg_")
        schema = b"CREATE SCHEMA IF NOT EXISTS %b; " % match[2] if is_own else b""
        return schema + b"CREATE EXTENSION IF NOT EXISTS " + text[match.start(1) :]
    return text


def main() -> None:
    # psql has stopped at an error, and says which.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    missed: set[str] = set()
    try:
        if sys.argv[1] == "head":
            print(json.dumps(head(sys.stdin.buffer)))
        else:
            with open(sys.stdout.fileno(), "wb", buffering=1 << 18, closefd=False) as output:
                output.writelines(filtered(sys.stdin.buffer, missed, is_empty=sys.argv[1] == "filter"))
    except Refused as error:
        sys.exit(f"{REFUSED}{error}")
    sys.stderr.writelines(f"{LEFT_OUT}{kind}\n" for kind in sorted(missed))
